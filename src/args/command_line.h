// The command-line parser. It passes each value to its ValueParser without splitting, unquoting or trimming
// it. For a flag (an option that needs no value), the ValueParser receives "true" or "false".
//
// An option may appear anywhere after the name of the command that declares it, with two exceptions:
// - Once a free-text argument (Arity::text) has begun, an option is recognized only if it has
//   Option::may_follow_text and no more text follows it. Any other option becomes part of the text, except
//   that an unknown option at the end of the text is a usage error.
// - No word after "--" is an option. If the text has already begun, the "--" itself also becomes part of the
//   text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "args/command.h"

namespace parley::args {

// What the program must do after parsing.
enum class ParseAction : std::uint8_t { run, help, version, error };

enum class ErrorKind : std::uint8_t {
  none,
  unknown_command,
  unexpected_words,
  missing_value,
  invalid_value,
  repeated_option,
  missing_required,  // A command, an argument or a required option is absent.
  missing_needed,    // An option was given without the other option that it requires (Option::needs).
  excluded_option,   // See Option::excludes.
};

struct ParsedCommandLine {
  ParseAction action = ParseAction::run;
  CommandPath path;

  std::string error;  // The first usage error. Empty if there is none.
  ErrorKind error_kind = ErrorKind::none;
  std::string error_option;  // The name of the option that the error is about, if any.

  // The last value of each option that was given. Flags are not included.
  std::map<std::string, std::string> option_values;
  std::map<std::string, std::size_t> option_counts;  // How often each given option or flag appears.
  std::vector<std::string> unexpected_words;         // Unknown options and surplus arguments.
  bool has_double_dash = false;  // True if a "--" ended the options before any free text began.

  // True if the option or flag with this name, such as "--seed", was given.
  [[nodiscard]] bool has(const std::string& option) const { return option_counts.contains(option); }
};

// Parses `words` (argv without the program's name), and calls the ValueParser of each option and argument
// found. The result points into `program`.
[[nodiscard]] ParsedCommandLine parse_command_line(const Command& program,
                                                   const std::vector<std::string>& words);

}  // namespace parley::args
