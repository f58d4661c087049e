// Reads passwords, either from the terminal without echo or from standard input.
//
// Used only on the main thread.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"

namespace parley::cli {

enum class PasswordSource : bool { terminal, standard_input };

struct Password {
  std::string text;
  // The original input line, if a byte-order mark or a trailing CR was stripped from it. Earlier releases
  // treated both as part of the password, so some accounts have such passwords.
  std::optional<std::string> raw_line;
};

// Shows `prompt` on the terminal and reads a password, or reads the next line of standard input without a
// prompt. Fails if there is no input or if check_password() rejects it.
[[nodiscard]] base::Result<Password> read_password(PasswordSource source, const std::string& prompt);

// Reads a new password and checks it with check_new_password(). On a terminal, the user must type it twice.
[[nodiscard]] base::Result<std::string> read_new_password(PasswordSource source, const std::string& prompt);

// Reads a one-time code or a recovery code in the same way as a password.
[[nodiscard]] base::Result<std::string> read_code(PasswordSource source, const std::string& prompt);

}  // namespace parley::cli
