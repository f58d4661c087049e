// Reads whole files that are small enough to hold in memory. All calls block. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <limits>
#include <string>
#include <system_error>

namespace parley::base {

// Says why a file could not be read, so that each caller can give advice that fits its kind of file.
struct ReadFailure {
  enum class Kind : std::uint8_t { not_found, is_folder, not_regular, too_large, other };
  Kind kind = Kind::other;
  std::error_code error;  // The system's error, for `not_found` and `other`.
};

// Returns the bytes of a regular file. Rejects pipes and devices, from which a read could block or never end.
[[nodiscard]] std::expected<std::string, ReadFailure> read_regular_file(
    const std::string& path, std::size_t max_bytes = std::numeric_limits<std::size_t>::max());

// Reads a regular file of at most 1 MiB, and passes its contents through normalize_text(). The error is a
// message for the user, and includes the path.
[[nodiscard]] std::expected<std::string, std::string> read_text_file(const std::string& path);

}  // namespace parley::base
