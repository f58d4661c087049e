#include "tls/symmetric_crypto.h"

#include <openssl/evp.h>
#include <openssl/kdf.h>

#include "base/ensure.h"
#include "base/unsigned_bytes.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

int size_as_int(std::string_view bytes) { return static_cast<int>(bytes.size()); }

}  // namespace

std::string hkdf_sha256(std::string_view secret, std::string_view salt, std::string_view info,
                        std::size_t size_bytes) {
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, "HKDF", nullptr));
  std::string derived(size_bytes, '\0');
  ensure_openssl(
      context && EVP_PKEY_derive_init(context.get()) == 1 &&
      EVP_PKEY_CTX_set_hkdf_md(context.get(), EVP_sha256()) == 1 &&
      EVP_PKEY_CTX_set1_hkdf_key(context.get(), base::unsigned_bytes(secret), size_as_int(secret)) == 1 &&
      EVP_PKEY_CTX_set1_hkdf_salt(context.get(), base::unsigned_bytes(salt), size_as_int(salt)) == 1 &&
      EVP_PKEY_CTX_add1_hkdf_info(context.get(), base::unsigned_bytes(info), size_as_int(info)) == 1 &&
      EVP_PKEY_derive(context.get(), reinterpret_cast<unsigned char*>(derived.data()), &size_bytes) == 1);
  return derived;
}

std::string encrypt_aes128_gcm(std::string_view key, std::string_view nonce, std::string_view plaintext) {
  base::ensure(key.size() == kAes128KeyBytes && nonce.size() == kGcmNonceBytes,
               "the key and the nonce have the sizes that AES-128-GCM needs");
  const Owned<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free> context(EVP_CIPHER_CTX_new());
  std::string encrypted(plaintext.size() + kGcmTagBytes, '\0');
  auto* const ciphertext = reinterpret_cast<unsigned char*>(encrypted.data());
  auto* const tag = ciphertext + plaintext.size();
  // OpenSSL reports the length of each step's output here. The value is not needed: GCM has no padding, so
  // the ciphertext is as long as the plaintext and the final step writes nothing.
  int written_bytes = 0;
  ensure_openssl(context &&
                 EVP_EncryptInit_ex(context.get(), EVP_aes_128_gcm(), nullptr, base::unsigned_bytes(key),
                                    base::unsigned_bytes(nonce)) == 1 &&
                 EVP_EncryptUpdate(context.get(), ciphertext, &written_bytes, base::unsigned_bytes(plaintext),
                                   size_as_int(plaintext)) == 1 &&
                 EVP_EncryptFinal_ex(context.get(), tag, &written_bytes) == 1 &&
                 EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, int{kGcmTagBytes}, tag) == 1);
  return encrypted;
}

}  // namespace parley::tls
