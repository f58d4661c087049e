// The settings that say where a backup repository is and how to access it. parleyd reads them from its flags
// and its configuration file. The command `parley cluster backups` reads them from the same sources. The file
// store uses the same s3-* settings, with its own location.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "backup_repository/store/object_store.h"
#include "backup_repository/store/s3_store.h"
#include "outbound/sender.h"

namespace parley::backup_repository {

// Each field holds the text of one setting, and is empty if that setting is not set.
struct RepositorySettings {
  std::string location;             // backup-to: a folder, or s3://BUCKET/PREFIX
  std::string key_file;             // backup-key-file
  std::string s3_endpoint;          // s3-endpoint
  std::string s3_region;            // s3-region
  std::string s3_credentials_file;  // s3-credentials-file
  std::string s3_ca_file;           // s3-ca
};

struct SettingError {
  std::string key;      // The setting's name, such as "s3-endpoint".
  std::string message;  // Does not repeat the setting's name.
};

// Returns the text of the setting with the given name, or an empty string if it is not set.
using SettingLookup = std::function<std::string(std::string_view key)>;

// Returns the secret in the file that `backup-key-file` names, or empty text if `path` is empty.
[[nodiscard]] std::expected<std::string, SettingError> read_backup_key(const std::string& path);

// Collects the settings without checking them.
[[nodiscard]] RepositorySettings read_repository_settings(const SettingLookup& lookup);

// Checks the settings and the files that they name. Does not contact an S3 server, and does not check that a
// backup folder exists or is writable.
[[nodiscard]] std::expected<void, SettingError> check_settings(const RepositorySettings& settings);

// Parses an s3:// location and the s3-* settings, and reads the files that they name. If the location is
// invalid, SettingError::key is "backup-to", even if the location came from another setting.
[[nodiscard]] std::expected<S3Options, SettingError> load_s3_options(const RepositorySettings& settings);

// Returns true for an s3:// address or an existing folder, as opposed to a single backup file.
[[nodiscard]] bool is_repository_location(const std::string& location);

struct RepositoryAccess {
  std::shared_ptr<ObjectStore> store;
  std::string secret;  // The secret from the key file. Empty if backups are not encrypted.
};

// Makes the same checks as check_settings(), and returns the store and the secret that Repository::open()
// needs. `sender` must outlive the result.
[[nodiscard]] Result<RepositoryAccess> prepare_access(const RepositorySettings& settings,
                                                      outbound::Sender& sender);

}  // namespace parley::backup_repository
