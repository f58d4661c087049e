#include "lab/chat/password_hash.h"

#include <sodium/crypto_hash_sha256.h>

#include "base/hex.h"

namespace parley::lab {

std::string hash_password(const Credentials& account) {
  const std::string input = account.user + ':' + account.password;
  std::string hash(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()),
                     reinterpret_cast<const unsigned char*>(input.data()), input.size());
  return base::to_hex(hash);
}

}  // namespace parley::lab
