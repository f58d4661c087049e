// Helpers for the tests of the identity layer. TestKey creates signatures with OpenSSL alone. Its output is
// therefore independent of cjose and libcbor, the libraries that the code under test uses.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <string_view>

#include "identity/error.h"
#include "tls/openssl.h"

namespace parley::identity {

class TestKey {
 public:
  // `algorithm` is ES256, EdDSA, RS256 or PS256.
  explicit TestKey(std::string algorithm, std::size_t rsa_bits = 2048);

  [[nodiscard]] const std::string& algorithm() const { return algorithm_; }
  [[nodiscard]] std::string cose() const;
  [[nodiscard]] std::string jwk() const;
  [[nodiscard]] std::string sign(std::string_view message) const;
  [[nodiscard]] std::string sign_token(std::string_view header, std::string_view payload) const;

 private:
  [[nodiscard]] std::string number(const char* name, int size_bytes) const;

  std::string algorithm_;
  tls::Key key_;
};

[[nodiscard]] std::string unhex(std::string_view digits);
// Returns `bytes` with their length in front, as a 16-bit big-endian number.
[[nodiscard]] std::string with_length(std::string_view bytes);
[[nodiscard]] std::string cbor_bytes(std::string_view bytes);

// Calls `check` with randomly damaged copies of `original`, one for each seed. The environment variables
// PARLEY_SEED and PARLEY_RUNS set the first seed and the number of seeds.
void for_each_mutation(const std::string& original, const std::function<void(const std::string&)>& check);

template <class T>
::testing::AssertionResult fails_with(const Result<T>& result, std::string_view text,
                                      ErrorKind kind = ErrorKind::invalid) {
  return ::testing::AssertionResult(!result && result.error().kind == kind &&
                                    result.error().message.contains(text))
         << (result ? "the call succeeded" : result.error().message);
}

}  // namespace parley::identity
