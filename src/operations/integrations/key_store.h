// KeyStore keeps the IntegrationKeys in a cluster record. It creates them when they are first needed, so a
// cluster that uses no push, outgoing hooks, second factors or single sign-on has no such record.
//
// The record is sealed with the cluster key. A node without TLS has no cluster key, and could not decrypt a
// sealed record. A node therefore stores the record unsealed if the node runs without TLS, or accepts peers
// without TLS. If the operator has set a backup key, a second record holds the restore copy
// (restore_copy_of_keys.h).
//
// If the keys cannot be decrypted, KeyStore keeps them until the operator confirms that they are lost.
// Replacing them would end all subscriptions, invalidate all signing secrets, and lose the secrets that the
// login key has encrypted.
//
// As a task, KeyStore repairs these records in the background. run_once() runs on the task's thread. The
// other methods are thread-safe, and block like those of ClusterAccess.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "health/delivery_diagnosis.h"
#include "operations/cluster/cluster_access.h"
#include "operations/cluster/task.h"
#include "operations/integrations/keys.h"
#include "operations/secrets/secret_records.h"

namespace parley::operations {

struct KeyStoreSettings {
  std::shared_ptr<const tls::CertificateManager> certificate_manager;  // Null if the node runs without TLS.
  // True if the node accepts peers without TLS. The node then stores the keys unsealed, because those peers
  // have no cluster key with which to decrypt a sealed record.
  bool accepts_plaintext = false;
  // Returns the secret in `backup-key-file`, or empty text if there is none.
  std::function<std::string()> read_backup_key = [] { return std::string(); };
};

class KeyStore final : public Task {
 public:
  using State = health::DeliveryState::Keys;

  KeyStore(ClusterAccess& cluster, KeyStoreSettings settings, web_push::Contact contact);

  // Returns the keys, and creates them if the cluster has none. Fails with KEYS_UNREADABLE if this node can
  // decrypt neither the record nor the restore copy.
  [[nodiscard]] base::Result<KeysPtr> get(node::ReadMode mode);
  // Returns the condition of the keys, for example absent or unreadable. Unlike get(), it never creates keys,
  // and it always reads this node's local state.
  [[nodiscard]] base::Result<State> state();
  // If get() cannot decrypt the stored keys, replaces them with new keys. Returns whether the keys were
  // replaced. Does nothing during a CA rotation: the nodes then do not all have the same cluster keys, so
  // another node may still be able to decrypt the stored keys.
  [[nodiscard]] base::Result<bool> replace_if_unreadable();
  // Makes sure that the restore copy holds the current keys, encrypted with this node's backup key. Does
  // nothing if this node has no backup key, or if the keys are absent or unreadable. Call this before a
  // backup copies the state. Normally the leader's task keeps the restore copy up to date, but the leader may
  // not have done so yet, or may lack this node's backup key.
  [[nodiscard]] base::Result<void> prepare_for_backup();

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

 private:
  struct Stored {
    State state = State::absent;
    KeysPtr keys;  // Null if the state is `absent` or `unreadable`.
    base::Position version;
    bool is_from_copy = false;  // The record cannot be decrypted, and `keys` came from the restore copy.
  };
  // Caches the result of the last attempt to decrypt the restore copy, because that decryption is too slow to
  // repeat for each call.
  struct OpenedCopy {
    std::string sealed;
    std::string backup_key;
    std::optional<std::string> plaintext;
  };

  [[nodiscard]] bool may_seal() const {
    return settings_.certificate_manager && !settings_.accepts_plaintext;
  }
  [[nodiscard]] base::Result<Stored> read(node::ReadMode mode);
  [[nodiscard]] base::Result<Stored> decrypt(const Record& record, node::ReadMode mode);
  // Stores `keys` if the record still has `version`.
  [[nodiscard]] base::Result<void> write(const IntegrationKeys& keys, base::Position version);
  [[nodiscard]] base::Result<KeysPtr> create(base::Position version);
  [[nodiscard]] base::Result<std::optional<std::string>> open_copy(const Record& copy,
                                                                   const std::string& backup_key);
  // Rewrites the restore copy, unless this node has no backup key or the copy already decrypts to `keys`.
  [[nodiscard]] base::Result<void> update_copy(const IntegrationKeys& keys);
  [[nodiscard]] base::Result<void> repair();

  ClusterAccess& cluster_;
  const KeyStoreSettings settings_;
  const web_push::Contact contact_;
  const SecretRecords secrets_;
  std::mutex cache_mutex_;
  // This cache lets all requests share the keys, and the VAPID tokens that were signed with those keys.
  // Guarded by cache_mutex_.
  Stored cached_;
  std::mutex copy_mutex_;
  OpenedCopy opened_copy_;  // Guarded by copy_mutex_.
  std::string last_warning_;
};

}  // namespace parley::operations
