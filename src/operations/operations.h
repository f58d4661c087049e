// Operations owns a node's background tasks. It uses them to implement the methods of OperationsService, and
// to send pushes and webhook calls. It also owns the node's access to the file store and to the single
// sign-on provider.
//
// Create Operations after the replica and before the Service. Destroy Operations only after the Service has
// been destroyed and the replica has stopped. Only the thread that created Operations may call start() and
// stop().
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "operations/backups/backup_settings.h"
#include "operations/file_store/file_store_settings.h"
#include "operations/public_certificate/settings.h"
#include "outbound/client.h"
#include "web_push/contact.h"

namespace parley::node {
class Replica;
}
namespace parley::service {
class IntegrationsApi;
class LoginApi;
class OperationsApi;
}  // namespace parley::service
namespace parley::tls {
class CertificateManager;
}

namespace parley::operations {

struct OperationsSettings {
  std::string version;
  std::string data_folder;
  bool accepts_plaintext = false;  // True if the node accepts connections without TLS.
  bool is_loopback_only = false;   // True if the client, peer and HTTP ports all listen on loopback.
  outbound::ClientOptions outgoing;
  // Empty if ACME is off. Ignored if the node runs without TLS.
  std::optional<PublicCertificateSettings> acme;
  std::optional<BackupSettings> backups;        // Empty if this node makes no backups.
  std::optional<FileStoreSettings> file_store;  // Empty if the settings name no file store.
  // The setting `backup-key-file`, or empty if that setting is not given. Even a node that makes no backups
  // uses this file, because the backup key in the file is also needed to recover the keys for push, webhooks
  // and logins after a restore.
  std::string backup_key_file;
  std::optional<web_push::Contact> push_contact;  // Empty if no setting gives a usable address.
  // Calls gateway::PeerTransport::renew_connections(). A CA rotation uses it to replace the peer connections
  // that still use outdated certificates. Returns true once none is left to replace.
  std::function<bool()> renew_peer_connections;
};

class Operations {
 public:
  // `certificate_manager` is null if the node runs without TLS.
  Operations(node::Replica& replica, const std::shared_ptr<tls::CertificateManager>& certificate_manager,
             OperationsSettings settings);
  ~Operations();
  Operations(const Operations&) = delete;
  Operations& operator=(const Operations&) = delete;

  // Starts the tasks' threads.
  void start();
  // Stops the tasks and refuses further calls. Call it before the replica and the peer transport stop.
  void stop();

  [[nodiscard]] service::OperationsApi& api();
  [[nodiscard]] service::IntegrationsApi& integrations();
  [[nodiscard]] service::LoginApi& logins();

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace parley::operations
