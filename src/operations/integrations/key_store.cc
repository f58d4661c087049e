#include "operations/integrations/key_store.h"

#include <spdlog/spdlog.h>

#include <ctime>
#include <string_view>
#include <tuple>
#include <utility>

#include "operations/integrations/restore_copy_of_keys.h"
#include "tls/certificate_manager.h"

namespace parley::operations {
namespace {

constexpr std::string_view kKeysSecret = "integrations";
// An unsealed record begins with this byte. A value that SecretRecords has sealed never does.
constexpr char kUnsealedFormat = 0;

std::string keys_record_name() { return std::string(kSecretRecordPrefix).append(kKeysSecret); }

base::Error keys_unreadable() {
  return base::refused(
      base::Code::failed_precondition, "KEYS_UNREADABLE",
      "The keys for push, outgoing webhooks and logins cannot be decrypted, because this cluster has "
      "another CA than the one that stored them. Ask the operator to run parley cluster doctor.");
}

}  // namespace

KeyStore::KeyStore(ClusterAccess& cluster, KeyStoreSettings settings, web_push::Contact contact)
    : cluster_(cluster),
      settings_(std::move(settings)),
      contact_(std::move(contact)),
      secrets_(cluster, settings_.certificate_manager) {}

base::Result<KeysPtr> KeyStore::get(node::ReadMode mode) {
  auto stored = read(mode);
  if (stored && !stored->keys && mode == node::ReadMode::stale) {
    // Another node may have just created or repaired the record.
    stored = read(node::ReadMode::linearizable);
  }
  if (!stored) {
    return std::unexpected(stored.error());
  }
  if (stored->state == State::unreadable) {
    return std::unexpected(keys_unreadable());
  }
  return stored->keys ? stored->keys : create(stored->version);
}

base::Result<KeyStore::State> KeyStore::state() {
  const auto stored = read(node::ReadMode::stale);
  if (!stored) {
    return std::unexpected(stored.error());
  }
  return stored->state;
}

base::Result<bool> KeyStore::replace_if_unreadable() {
  const auto stored = read(node::ReadMode::linearizable);
  if (!stored) {
    return std::unexpected(stored.error());
  }
  if (stored->state != State::unreadable) {
    return false;
  }
  if (settings_.certificate_manager && settings_.certificate_manager->refuses_joins(std::time(nullptr))) {
    spdlog::warn(
        "the keys for push, webhooks and logins cannot be decrypted, and cannot be replaced during a CA "
        "rotation; run parley cluster confirm-restore again when the rotation has finished");
    return false;
  }
  // Erase the restore copy of the lost keys. Otherwise a later restore could bring them back in place of the
  // new ones.
  auto copy = cluster_.read(kRestoreCopyRecord, node::ReadMode::linearizable);
  if (!copy) {
    return std::unexpected(copy.error());
  }
  if (!std::exchange(copy->value, {}).empty()) {
    if (const auto erased = cluster_.write(*copy); !erased) {
      return std::unexpected(erased.error());
    }
  }
  if (const auto created = create(stored->version); !created) {
    return std::unexpected(created.error());
  }
  spdlog::warn(
      "replaced the keys for push, webhooks and logins, which could not be decrypted; browsers subscribe "
      "again when the web app is next opened, but the secrets of outgoing hooks, authenticator apps and "
      "single sign-on must be set up again");
  return true;
}

base::Result<void> KeyStore::prepare_for_backup() {
  if (settings_.read_backup_key().empty()) {
    return {};
  }
  const auto update = [this]() -> base::Result<void> {
    const auto stored = read(node::ReadMode::linearizable);
    if (!stored) {
      return std::unexpected(stored.error());
    }
    return stored->keys ? update_copy(*stored->keys) : base::Result<void>();
  };
  auto updated = update();
  // The leader may be writing the same restore copy at this moment, in which case this write can lose the
  // compare-and-set. Try once more then, because the second attempt may find the copy up to date.
  return !updated && updated.error().reason == kRecordChanged ? update() : updated;
}

std::chrono::milliseconds KeyStore::run_once(const std::stop_token& /*stop*/) {
  const auto repaired = repair();
  if (repaired) {
    return std::chrono::seconds(5);
  }
  // Log each new error once. Do not log a compare-and-set that was lost to another node, because that is
  // normal. Do not log that the cluster is unavailable either, because other parts of this node already
  // report that.
  const base::Error& error = repaired.error();
  if (error.reason != kRecordChanged && error.code != base::Code::unavailable &&
      std::exchange(last_warning_, error.message) != error.message) {
    spdlog::warn("cannot update the stored keys for push, webhooks and logins, and will retry: {}",
                 error.message);
  }
  return std::chrono::seconds(1);
}

base::Result<KeyStore::Stored> KeyStore::read(node::ReadMode mode) {
  const auto record = cluster_.read(keys_record_name(), mode);
  if (!record) {
    return std::unexpected(record.error());
  }
  if (record->value.empty()) {
    return Stored{.version = record->version};
  }
  {
    const std::scoped_lock lock(cache_mutex_);
    if (cached_.keys && cached_.version == record->version) {
      return cached_;
    }
  }
  auto stored = decrypt(*record, mode);
  if (stored && stored->keys) {
    const std::scoped_lock lock(cache_mutex_);
    cached_ = *stored;
  }
  return stored;
}

base::Result<KeyStore::Stored> KeyStore::decrypt(const Record& record, node::ReadMode mode) {
  Stored stored{.state = State::sealed, .version = record.version};
  if (record.value.front() == kUnsealedFormat) {
    stored.state = State::unsealed;
    stored.keys = IntegrationKeys::decode(std::string_view(record.value).substr(1), contact_);
  } else if (settings_.certificate_manager) {
    const auto secret = secrets_.read(kKeysSecret, mode);
    if (!secret) {
      return std::unexpected(secret.error());
    }
    stored.keys = IntegrationKeys::decode(secret->value, contact_);
  }
  if (stored.keys) {
    return stored;
  }
  const auto copy = cluster_.read(kRestoreCopyRecord, mode);
  if (!copy) {
    return std::unexpected(copy.error());
  }
  const auto plaintext = open_copy(*copy, settings_.read_backup_key());
  if (!plaintext) {
    return std::unexpected(plaintext.error());
  }
  stored.keys = IntegrationKeys::decode(plaintext->value_or(""), contact_);
  stored.is_from_copy = stored.keys != nullptr;
  stored.state = stored.keys ? State::sealed : State::unreadable;
  return stored;
}

base::Result<void> KeyStore::write(const IntegrationKeys& keys, base::Position version) {
  const auto written =
      may_seal()
          ? secrets_.write({.name = std::string(kKeysSecret), .value = keys.encoded(), .version = version})
          : cluster_.write(
                {.name = keys_record_name(), .value = kUnsealedFormat + keys.encoded(), .version = version});
  return written ? base::Result<void>() : std::unexpected(written.error());
}

base::Result<KeysPtr> KeyStore::create(base::Position version) {
  const auto written = write(*IntegrationKeys::generate(contact_), version);
  // Read the keys back whatever the write's outcome, because another node may have stored its own keys first.
  const auto stored = read(node::ReadMode::linearizable);
  if (!stored) {
    return std::unexpected(stored.error());
  }
  if (!stored->keys) {
    // The error goes to the API call that needed the keys. Creating the keys changes nothing that a client
    // could notice, so report that call as refused, even if the keys' write has an unknown outcome.
    base::Error error = written ? keys_unreadable() : written.error();
    error.outcome = base::Outcome::refused;
    error.position = {};
    return std::unexpected(std::move(error));
  }
  // Write the restore copy at once, because a backup may follow. After a failure, repair() tries again.
  std::ignore = update_copy(*stored->keys);
  return stored->keys;
}

base::Result<std::optional<std::string>> KeyStore::open_copy(const Record& copy,
                                                             const std::string& backup_key) {
  if (copy.value.empty() || backup_key.empty()) {
    return std::nullopt;
  }
  const std::scoped_lock lock(copy_mutex_);
  if (opened_copy_.sealed != copy.value || opened_copy_.backup_key != backup_key) {
    auto plaintext = open_restore_copy(copy.value, backup_key);
    if (!plaintext) {
      return plaintext;
    }
    opened_copy_ = {.sealed = copy.value, .backup_key = backup_key, .plaintext = *std::move(plaintext)};
  }
  return opened_copy_.plaintext;
}

base::Result<void> KeyStore::update_copy(const IntegrationKeys& keys) {
  const std::string backup_key = settings_.read_backup_key();
  if (backup_key.empty()) {
    return {};
  }
  auto copy = cluster_.read(kRestoreCopyRecord, node::ReadMode::stale);
  if (!copy) {
    return std::unexpected(copy.error());
  }
  const auto plaintext = open_copy(*copy, backup_key);
  if (!plaintext) {
    return std::unexpected(plaintext.error());
  }
  if (*plaintext == keys.encoded()) {
    return {};
  }
  auto sealed = seal_restore_copy(keys.encoded(), backup_key);
  if (!sealed) {
    return std::unexpected(sealed.error());
  }
  copy->value = *std::move(sealed);
  if (const auto written = cluster_.write(*copy); !written) {
    return std::unexpected(written.error());
  }
  const std::scoped_lock lock(copy_mutex_);
  opened_copy_ = {.sealed = copy->value, .backup_key = backup_key, .plaintext = keys.encoded()};
  return {};
}

base::Result<void> KeyStore::repair() {
  const auto stored = read(node::ReadMode::stale);
  if (!stored || !stored->keys) {
    return stored ? base::Result<void>() : std::unexpected(stored.error());
  }
  // If the keys came from the restore copy, write them back to their own record. Any node may do this,
  // because a follower may be the only node that has the backup key.
  if (stored->is_from_copy) {
    auto written = write(*stored->keys, stored->version);
    if (written) {
      spdlog::info("recovered the keys for push, webhooks and logins with the backup key");
    }
    return written;
  }
  // Only the leader does the rest, so that the tasks of nodes with different settings do not keep undoing
  // each other's writes.
  if (!cluster_.status().is_leader) {
    return {};
  }
  if (stored->state == State::unsealed && may_seal()) {
    if (auto written = write(*stored->keys, stored->version); !written) {
      return written;
    }
    spdlog::info("encrypted the keys for push, webhooks and logins with the cluster key");
  }
  return update_copy(*stored->keys);
}

}  // namespace parley::operations
