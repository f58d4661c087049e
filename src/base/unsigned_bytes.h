// Converts strings to the `unsigned char` pointers that C libraries such as libsodium and OpenSSL expect. The
// pointers refer to the string's own bytes, so nothing is copied. Thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace parley::base {

[[nodiscard]] inline const unsigned char* unsigned_bytes(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

[[nodiscard]] inline unsigned char* writable_unsigned_bytes(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

}  // namespace parley::base
