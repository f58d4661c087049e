// The rules for single words of a command line: which words are options, and how a flag's value is spelled.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace parley::args {

// New programs use `standard`. `legacy` keeps the command lines of parleyd and parley_sim working as they
// were released. src/args/README.md lists the differences.
enum class Syntax : std::uint8_t { standard, legacy };

// Returns "--name" for "--name=value", and any word without "=" unchanged.
[[nodiscard]] std::string_view option_name_of(std::string_view word);

// True if `word` has the form of an option, whether or not the program has such an option.
[[nodiscard]] bool looks_like_option(Syntax syntax, std::string_view word);

[[nodiscard]] bool is_help_option(Syntax syntax, std::string_view word);

// Returns the value of "--name=value", or nullopt if `word` has no value.
[[nodiscard]] std::optional<std::string_view> attached_value(Syntax syntax, std::string_view word);

// Interprets the value in "--flag=value". Returns nullopt if it is not a boolean.
[[nodiscard]] std::optional<bool> parse_boolean(Syntax syntax, std::string_view value);

}  // namespace parley::args
