// The description of a command line: its commands, options and arguments. The parser and the help text both
// work from this description.
#pragma once

#include <any>
#include <cstdint>
#include <expected>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "args/syntax.h"

namespace parley::args {

// A ValueParser validates and stores one value. On failure it returns a message for the user.
using ParseStatus = std::expected<void, std::string>;
using ValueParser = std::function<ParseStatus(const std::string& value)>;

// How many words an argument or an option takes. `many` and `text` both take one or more. They differ in how
// options between the words are treated (see args/command_line.h). Only an argument can be `text`.
enum class Arity : std::uint8_t { one, optional, many, text };

struct Option {
  std::string name;  // For example "--limit".
  // The placeholder for the value in the help. If empty, the option is a flag, and `parse` receives "true" or
  // "false".
  std::string value_name;
  std::string help;
  ValueParser parse;            // Called once for each value.
  bool is_repeatable = false;   // Whether it may be given several times. A flag can always be repeated.
  bool may_follow_text = true;  // If false, the option counts as text when it follows a free-text argument.
  std::optional<std::string> short_name;  // For example "-o".
  // With `one`, the next word is the value, even if it looks like an option. `many` also takes the words
  // after that, up to the next option. With `optional`, `parse` receives an empty string if no value follows.
  Arity arity = Arity::one;
  bool is_required = false;
  std::string needs;     // The name of an option that must be given with this one.
  std::string excludes;  // The name of an option that must not be given with this one.
  // The title of the option's section in the help, such as "TLS options". The options of a group must be
  // adjacent, and those without a group must come first.
  std::string group;
};

struct Argument {
  std::string name;
  Arity arity = Arity::one;
  std::string help;
  ValueParser parse;            // Called once for each word.
  std::string optional_with;    // The argument may be omitted if the option with this name is given a value.
  std::string hint_if_missing;  // Advice that is appended to the error if the user omits the argument.
};

// A program, or one of its subcommands.
struct Command {
  std::string name;
  std::string help;
  std::string footer;
  std::vector<Option> options;  // The subcommands accept these options too.
  std::vector<Argument> arguments;
  std::list<Command> subcommands;  // If not empty, the user must name one of them.
  // A program with many subcommands can store this command's implementation here. The code in src/args
  // ignores this field.
  std::any handler;
  std::string group;  // The heading under which the parent's help lists this command. May be empty.

  // The remaining fields apply to the whole program, and are ignored in a subcommand.
  std::string version;  // If empty, the program has no --version option.
  Syntax syntax = Syntax::standard;
};

// The chain from the program to the selected command, such as {parley, cluster, status}.
using CommandPath = std::vector<const Command*>;

}  // namespace parley::args
