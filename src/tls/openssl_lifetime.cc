#include "tls/openssl_lifetime.h"

#include <openssl/crypto.h>

#include "tls/openssl.h"

namespace parley::tls {

void disable_openssl_exit_cleanup() {
  ensure_openssl(OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr) == 1);
}

}  // namespace parley::tls
