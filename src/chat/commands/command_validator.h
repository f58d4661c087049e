// The checks that a command's validate() function uses. See check_well_formed() in chat/commands/command.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace parley::chat {

inline constexpr std::size_t kMaxBytesPerChar = 4;  // In UTF-8.

// Whether `text` is UTF-8 of at most `max_bytes`.
[[nodiscard]] bool is_valid_text(const std::string& text, std::size_t max_bytes);

// Keeps the first requirement that a command violates.
class CommandValidator {
 public:
  // `problem` must be a string literal. It says what is wrong if `condition` is false.
  void require(bool condition, const char* problem) {
    if (!condition && problem_ == nullptr) {
      problem_ = problem;
    }
  }
  void require_password_hash(const std::string& hash);
  // Requires that a short text, such as a room's topic, is valid UTF-8 and not too long.
  void require_line(const std::string& text);
  void require_import_key(const std::string& key);
  // Requires a time before the year 10000, because the API cannot represent later times.
  void require_unix_ms(std::uint64_t unix_ms);

  // Returns nullptr if all requirements were met.
  [[nodiscard]] const char* problem() const { return problem_; }

 private:
  const char* problem_ = nullptr;
};

}  // namespace parley::chat
