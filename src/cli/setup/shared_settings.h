// The shared settings are those that must be the same on every machine of a cluster, such as the domain and
// the backup location. `parley cluster invite` attaches them to a join token, so that the new machine
// receives them together with the CA. Thread-safe.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "cli/context/node_settings.h"

namespace parley::cli::setup {

inline constexpr std::array kSharedKeys = {"advertise-http", "proxies",        "acme",      "acme-email",
                                           "outgoing-proxy", "outgoing-allow", "backup-to", "backup-every",
                                           "backup-keep",    "s3-endpoint",    "s3-region", "push-contact",
                                           "file-store",     "keep-files"};

// A shared setting whose value is the path of a file. The file's contents are shared instead of the path.
struct SharedFile {
  const char* key;
  const char* name;  // The name of the copy that `parley setup` stores beside the settings file.
};
inline constexpr std::array kSharedFiles = {SharedFile{"acme-ca", "acme-ca.pem"},
                                            SharedFile{"outgoing-ca", "outgoing-ca.pem"},
                                            SharedFile{"backup-key-file", "backup.key"},
                                            SharedFile{"s3-credentials-file", "s3-credentials"},
                                            SharedFile{"s3-ca", "s3-ca.pem"},
                                            SharedFile{"certificate", "fullchain.pem"},
                                            SharedFile{"certificate-key", "privkey.pem"}};

struct SharedSettings {
  // Maps each setting in kSharedKeys to its value, and omits the settings that are not set. The map can also
  // have two keys that are not in kSharedKeys: `join` lists the members' peer addresses, and `redirect-http`
  // is a port or "off".
  SettingValues values;
  // Some settings, which kSharedFiles lists, give the path of a secret or certificate file. This maps the
  // name of each such setting, such as "backup-key-file", to the contents of its file.
  SettingValues files;
  bool operator==(const SharedSettings&) const = default;
};

[[nodiscard]] std::string encode_shared_settings(const SharedSettings& shared);
// Returns nullopt if `bytes` is malformed.
[[nodiscard]] std::optional<SharedSettings> decode_shared_settings(std::string_view bytes);

}  // namespace parley::cli::setup
