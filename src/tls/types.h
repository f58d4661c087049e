// What the rest of Parley knows of certificates. Owned by: nobody, values. Any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "base/ids.h"

namespace parley::tls {

template <class T>
using Result = std::expected<T, std::string>;  // the error is for people

inline constexpr std::int64_t kDay_s = 86'400;

// A certificate, followed by those that lead to its authority, and its private key.
struct Credential {
  std::string chain_pem;
  std::string key_pem;
  bool operator==(const Credential&) const = default;
};

struct CertificateFacts {
  std::int64_t expires_unix_s = 0;
  base::NodeId node;  // none: it is no node's
};

// Whom a client believes.
struct Trust {
  std::string authorities_pem;  // empty: those of the system
  std::string name;             // that the server has to prove; empty: the host that is dialled
};

}  // namespace parley::tls
