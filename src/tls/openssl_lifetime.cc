#include "tls/openssl_lifetime.h"

#include <openssl/crypto.h>

#include "tls/openssl.h"

namespace parley::tls {

void keep_library_at_exit() { must(OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr) == 1); }

}  // namespace parley::tls
