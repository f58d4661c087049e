// The value types through which the rest of Parley handles certificates without depending on OpenSSL.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "base/ids.h"

namespace parley::tls {

template <class T>
using Result = std::expected<T, std::string>;  // The error is a message for the user.

inline constexpr std::int64_t kDay_s = 86'400;

// A certificate, followed by the certificates of its issuers, and the certificate's private key.
struct Credential {
  std::string chain_pem;
  std::string key_pem;
  bool operator==(const Credential&) const = default;
};

struct CertificateInfo {
  std::int64_t expires_unix_s = 0;
  base::NodeId node;  // Unset if the certificate is not a node's certificate.
};

// The settings with which a client verifies a server.
struct Trust {
  std::string authorities_pem;  // The trusted CAs. If empty, the system's CAs are trusted.
  std::string name;  // The name that the server's certificate must have. If empty, the dialled host.
};

}  // namespace parley::tls
