// The error type of the backup repository and its object stores.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>

namespace parley::backup_repository {

enum class ErrorKind : std::uint8_t {
  failed,        // The store or the node failed, or a setting is invalid.
  missing,       // An object or a backup does not exist.
  damaged,       // An object's bytes differ from the bytes that were written.
  wrong_key,     // The key is wrong, is missing, or was given for an unencrypted repository.
  newer_format,  // A newer release wrote the repository.
  busy,          // Another cluster holds a conflicting lock, or is pruning.
  no_space,      // The store has too little free space for an object.
  stopped,       // The caller requested a stop.
};

struct Error {
  ErrorKind kind = ErrorKind::failed;
  std::string message;  // For the operator.

  // True if the store works, but the requested object is lost.
  [[nodiscard]] bool is_data_loss() const { return kind == ErrorKind::missing || kind == ErrorKind::damaged; }
};

template <class T>
using Result = std::expected<T, Error>;

[[nodiscard]] inline std::unexpected<Error> fail(ErrorKind kind, std::string message) {
  return std::unexpected(Error{kind, std::move(message)});
}
[[nodiscard]] inline std::unexpected<Error> fail(std::string message) {
  return fail(ErrorKind::failed, std::move(message));
}
[[nodiscard]] inline std::unexpected<Error> interrupted() {
  return fail(ErrorKind::stopped, "the operation was interrupted");
}

}  // namespace parley::backup_repository
