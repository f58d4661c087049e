// The error type of the identity layer.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

namespace parley::identity {

enum class ErrorKind : std::uint8_t {
  invalid,      // The input, the settings or the provider's response is wrong, so a retry will not help.
  unavailable,  // The provider is unreachable or has a temporary failure, so a retry may help.
};

struct Error {
  ErrorKind kind = ErrorKind::invalid;
  // Explains the cause to people in full sentences. It never contains a response body, a token or a secret.
  std::string message;
};

template <class T>
using Result = std::expected<T, Error>;

[[nodiscard]] inline std::unexpected<Error> invalid(std::string message) {
  return std::unexpected(Error{.kind = ErrorKind::invalid, .message = std::move(message)});
}

[[nodiscard]] inline std::unexpected<Error> unavailable(std::string message) {
  return std::unexpected(Error{.kind = ErrorKind::unavailable, .message = std::move(message)});
}

}  // namespace parley::identity
