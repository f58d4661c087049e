// The description of commands, options and arguments, the command-line parser, and the help text. The parser
// passes each value to its ValueParser unchanged: it never splits, unquotes or drops anything.
//
// Options may appear anywhere, with two exceptions:
// - A free-text argument (Arity::text) extends to its last word, so options must come before or after the
//   text. An option between its words is part of the text.
// - No word after "--" is an option. If the text has already begun, the "--" itself is also part of it.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/process/exit_code.h"

namespace parley::cli {

class CliContext;

// A ValueParser validates and stores one value. On failure it returns a message for the user.
using ParseStatus = std::expected<void, std::string>;
using ValueParser = std::function<ParseStatus(const std::string& value)>;

struct Option {
  std::string name;  // For example "--limit".
  // The placeholder for the value in the help. If empty, the option is a flag, and `parse` receives "true" or
  // "false".
  std::string value_name;
  std::string help;
  ValueParser parse;
  bool is_repeatable = false;   // The option may be given several times.
  bool may_follow_text = true;  // If false, the option counts as text when it follows a free-text argument.
  std::optional<std::string> short_name;  // For example "-o".
};

// How many words an argument takes. `many` and `text` both take one or more. They differ in how options
// between the words are treated (see the top of this file).
enum class Arity : std::uint8_t { one, optional, many, text };

struct Argument {
  std::string name;
  Arity arity = Arity::one;
  std::string help;
  ValueParser parse;          // Called once for each word.
  std::string optional_with;  // The argument may be omitted if the option with this name is given.
};

struct Command {
  std::string name;
  std::string help;
  std::string footer;
  std::vector<Option> options;  // The subcommands accept these options too.
  std::vector<Argument> arguments;
  std::list<Command> subcommands;  // If not empty, the user must name one of them.
  std::function<ExitCode(CliContext&)> run;
  std::string group;  // The heading under which the parent's help lists this command. May be empty.
};

// The chain from the program to the selected command, such as {parley, cluster, status}.
using CommandPath = std::vector<const Command*>;

// What the program must do after parsing.
enum class ParseAction : std::uint8_t { run, help, version, error };

struct ParsedCommandLine {
  ParseAction action = ParseAction::run;
  CommandPath path;
  std::string error;                                 // The first usage error. Empty if there is none.
  std::map<std::string, std::string> option_values;  // The given options that take a value, by name.
};

// Parses `words` (argv without the program's name), and calls the ValueParser of each option and argument
// found.
[[nodiscard]] ParsedCommandLine parse_command_line(const Command& program,
                                                   const std::vector<std::string>& words);

// Returns, for example, "parley cluster status".
[[nodiscard]] std::string full_command_name(const CommandPath& path);
[[nodiscard]] std::string format_help(const CommandPath& path);

}  // namespace parley::cli
