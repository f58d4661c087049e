// Loads and stores certificate files. The folder named by `parleyd --tls` holds the CA: authority.crt is
// readable by all users, and authority.key only by its owner. These functions may be called from any thread,
// and block on disk I/O.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <string_view>

#include "tls/certificate_authority.h"

namespace parley::tls {

inline constexpr mode_t kPrivateFileMode = 0600;
inline constexpr mode_t kPublicFileMode = 0644;
// The names of the files that represent join tokens begin with this text.
inline constexpr std::string_view kJoinTokenFilePrefix = "code-";

[[nodiscard]] inline std::string ca_certificate_file(const std::string& folder) {
  return folder + "/authority.crt";
}
[[nodiscard]] inline std::string ca_key_file(const std::string& folder) { return folder + "/authority.key"; }

// Creates or replaces a file atomically. If root calls this, the file gets the owner of its folder, so that a
// parleyd that runs as that owner can read the file.
[[nodiscard]] Result<void> write_tls_file(const std::string& path, std::string_view text,
                                          mode_t mode = kPrivateFileMode);

[[nodiscard]] Result<Credential> load_credential(const std::string& chain_file, const std::string& key_file);
[[nodiscard]] Result<CertificateAuthority> load_ca(const std::string& folder);
// Calls `obtain_ca` and stores the resulting CA in `folder`. `obtain_ca` may use up a join token, so this
// function first checks that the folder is writable and holds no CA yet.
[[nodiscard]] Result<CertificateAuthority> store_ca(
    const std::string& folder, const std::function<Result<CertificateAuthority>()>& obtain_ca);

// Reads a PEM file with one or more certificates, and returns them as the CAs that a client trusts.
[[nodiscard]] Result<Trust> load_trust(const std::string& file);

}  // namespace parley::tls
