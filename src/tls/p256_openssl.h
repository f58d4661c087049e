// Declares read_p256_key(), which parses a P-256 key from PEM text for p256_keys.cc and acme_certificates.cc.
#pragma once

#include <string_view>

#include "tls/openssl.h"

namespace parley::tls {

[[nodiscard]] Result<Key> read_p256_key(std::string_view key_pem);

}  // namespace parley::tls
