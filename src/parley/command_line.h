// The commands and options of the program, and what was typed. Every text reaches its taker as it was typed:
// nothing is split, unquoted or left out.
//
// Options stand anywhere. Around a text (Arity::text) they stand before it or after its last word: an option
// between its words is a word of it. What follows "--" is no option; within a text "--" is a word as well.
// Owned by: run(). The main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "parley/exit_code.h"

namespace parley::cli {

class Session;

// Takes one value, or says what is wrong with it.
using Taken = std::expected<void, std::string>;
using Take = std::function<Taken(const std::string& value)>;

struct Option {
  std::string name;   // "--limit"
  std::string value;  // how help calls its value; empty: a flag, which takes "true" or "false"
  std::string about;
  Take take;
  bool is_list = false;                   // may be given several times
  bool may_follow_text = true;            // else it is a part of it
  std::optional<std::string> short_name;  // "-o"
};

enum class Arity : std::uint8_t { one, optional, many, text };

struct Argument {
  std::string name;
  Arity arity = Arity::one;
  std::string about;
  Take take;           // once for each word
  std::string unless;  // the option with which it may be left out
};

struct Command {
  std::string name;
  std::string about;
  std::string footer;
  std::vector<Option> options;  // also good for the commands below this one
  std::vector<Argument> arguments;
  std::list<Command> commands;  // one of them has to follow
  std::function<ExitCode(Session&)> run;
  std::string group;  // its heading in the help of the command above; may be empty
};

// The program first, then the command, and where it has some, the command below that.
using CommandPath = std::vector<const Command*>;

enum class Wish : std::uint8_t { run, help, version, mistake };

struct Parsed {
  Wish wish = Wish::run;
  CommandPath path;
  std::string mistake;
  std::map<std::string, std::string> values;  // of the given options that take a value, by name
};

[[nodiscard]] Parsed parse(const Command& program, const std::vector<std::string>& words);

// "parley cluster status"
[[nodiscard]] std::string name_of(const CommandPath& path);
[[nodiscard]] std::string help_of(const CommandPath& path);

}  // namespace parley::cli
