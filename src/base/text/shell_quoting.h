// Quotes text for the commands that Parley prints for people to paste into a shell.
#pragma once

#include <string>
#include <string_view>

#include "base/text/ascii.h"

namespace parley::base {

// Puts `text` in single quotes, so that a POSIX shell reads it as one argument and expands nothing in it.
[[nodiscard]] inline std::string quote_for_shell(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) {
    // Nothing can be escaped inside single quotes, so close them, add an escaped quote, and reopen them.
    quoted += c == '\'' ? R"('\'')" : std::string(1, c);
  }
  return quoted + "'";
}

// Like quote_for_shell(), but leaves ordinary paths and addresses without quotes, which is easier to read.
[[nodiscard]] inline std::string quote_for_shell_if_needed(std::string_view text) {
  const bool is_plain = !text.empty() && has_only_alphanumerics_and("/._-:,", text);
  return is_plain ? std::string(text) : quote_for_shell(text);
}

}  // namespace parley::base
