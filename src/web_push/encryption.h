// Encrypts a push so that only the subscribed browser can read it (RFC 8291). Any thread may call these
// functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "tls/ecdh.h"
#include "web_push/subscription.h"

namespace parley::web_push {

inline constexpr std::size_t kSaltBytes = 16;
// An encrypted push is this much longer than its plaintext: a header of 86 bytes, a delimiter and a tag.
inline constexpr std::size_t kEncryptionOverheadBytes = 103;
// The longest plaintext of a push. RFC 8291 does not allow splitting a push into several encrypted records,
// and push services need not accept more than 4,096 bytes.
inline constexpr std::size_t kMaxPlaintextBytes = 4'096 - kEncryptionOverheadBytes;

// The random inputs of one encryption. Using the same inputs for a second message breaks the encryption of
// both messages. encrypt() therefore generates new inputs by default, and only tests supply their own.
struct EphemeralKeys {
  [[nodiscard]] static EphemeralKeys generate();

  tls::EcdhKey key;
  std::string salt;  // Has kSaltBytes bytes.
};

// Returns a request body in the content encoding aes128gcm. `plaintext` must not exceed kMaxPlaintextBytes.
[[nodiscard]] std::string encrypt(const Subscription& subscription, std::string_view plaintext,
                                  const EphemeralKeys& ephemeral = EphemeralKeys::generate());

}  // namespace parley::web_push
