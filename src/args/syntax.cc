#include "args/syntax.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>

#include "base/text/ascii.h"
#include "base/text/ascii_case.h"

namespace parley::args {
namespace {

std::optional<bool> parse_legacy_boolean(std::string_view value) {
  constexpr std::array<std::string_view, 8> kTrue = {"true", "yes", "on", "enable", "t", "y", "+", "{}"};
  constexpr std::array<std::string_view, 7> kFalse = {"false", "no", "off", "disable", "f", "n", "-"};
  const std::string text = base::to_lower_ascii(value);
  if (std::ranges::find(kTrue, text) != kTrue.end()) {
    return true;
  }
  if (std::ranges::find(kFalse, text) != kFalse.end()) {
    return false;
  }
  // Any other value must start with a number, and is true if that number is positive.
  char* end = nullptr;
  const long long number = std::strtoll(text.c_str(), &end, 10);
  return end == text.c_str() ? std::nullopt : std::optional(number > 0);
}

}  // namespace

std::string_view option_name_of(std::string_view word) { return word.substr(0, word.find('=')); }

// Words such as "-1" and "---" are never options. With Syntax::standard, words such as "-->" and "-_-" are
// not options either, so they can be passed as ordinary text.
bool looks_like_option(Syntax syntax, std::string_view word) {
  if (!word.starts_with('-')) {
    return false;
  }
  const bool is_long = word.starts_with("--");
  word.remove_prefix(is_long ? 2 : 1);
  if (syntax == Syntax::legacy) {
    return !word.empty() && !std::string_view("-! \n").contains(word.front()) &&
           (is_long || !base::is_ascii_digit(word.front()));
  }
  const std::string_view name = option_name_of(word);
  return !name.empty() && base::is_ascii_letter(name.front()) && base::has_only_alphanumerics_and("-_", name);
}

bool is_help_option(Syntax syntax, std::string_view word) {
  return syntax == Syntax::legacy ? option_name_of(word) == "--help" || word.starts_with("-h")
                                  : word == "--help" || word == "-h";
}

std::optional<std::string_view> attached_value(Syntax syntax, std::string_view word) {
  const auto equals = word.find('=');
  if (equals == std::string_view::npos || (syntax == Syntax::legacy && equals + 1 == word.size())) {
    return std::nullopt;
  }
  return word.substr(equals + 1);
}

std::optional<bool> parse_boolean(Syntax syntax, std::string_view value) {
  if (syntax == Syntax::legacy) {
    return parse_legacy_boolean(value);
  }
  if (value == "true" || value == "1" || value == "yes" || value == "on") {
    return true;
  }
  if (value == "false" || value == "0" || value == "no" || value == "off") {
    return false;
  }
  return std::nullopt;
}

}  // namespace parley::args
