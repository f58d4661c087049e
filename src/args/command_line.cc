#include "args/command_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include "base/text/closest_name.h"

namespace parley::cli {
namespace {

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

std::string_view option_name_of(std::string_view word) { return word.substr(0, word.find('=')); }

// True for words of the form -x, --name and --name=value. Other words with a leading dash, such as "-1" and
// "-->", are ordinary arguments.
bool looks_like_option(std::string_view word) {
  std::string_view name = option_name_of(word);
  if (!name.starts_with('-')) {
    return false;
  }
  name.remove_prefix(name.starts_with("--") ? 2 : 1);
  return !name.empty() && is_letter(name.front()) && std::ranges::all_of(name, [](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
}

bool is_help(std::string_view word) { return word == "--help" || word == "-h"; }

std::optional<std::string> normalize_bool(std::string_view value) {
  if (value == "true" || value == "1" || value == "yes" || value == "on") {
    return "true";
  }
  if (value == "false" || value == "0" || value == "no" || value == "off") {
    return "false";
  }
  return std::nullopt;
}

template <class Named>
std::vector<std::string_view> names_of(const Named& all) {
  std::vector<std::string_view> names;
  for (const auto& one : all) {
    names.emplace_back(one.name);
  }
  return names;
}

// Returns "; did you mean X?" if `typed` is close to one of `names`, and otherwise an empty string.
std::string did_you_mean(std::string_view typed, const std::vector<std::string_view>& names) {
  const auto closest = base::closest_name(typed, names);
  return closest ? fmt::format("; did you mean {}?", *closest) : "";
}

// Appends the paths of all commands below `parent`, at any depth.
void collect_commands(const CommandPath& parent, std::vector<CommandPath>& all) {
  for (const Command& command : parent.back()->subcommands) {
    CommandPath path = parent;
    path.push_back(&command);
    all.push_back(path);
    collect_commands(path, all);
  }
}

// The commands that the user may have meant by `typed`, which is not a command at `at`. An exact name
// elsewhere is more likely than a typing error, and a typing error at this level more likely than one
// elsewhere.
std::vector<CommandPath> likely_commands(std::string_view typed, const CommandPath& at) {
  std::vector<CommandPath> all;
  collect_commands({at.front()}, all);
  std::vector<std::string_view> all_names;
  for (const CommandPath& path : all) {
    all_names.emplace_back(path.back()->name);
  }
  if (std::ranges::find(all_names, typed) == all_names.end()) {
    const auto& here = at.back()->subcommands;
    if (const auto closest = base::closest_name(typed, names_of(here))) {
      CommandPath path = at;
      path.push_back(&*std::ranges::find(here, *closest, &Command::name));
      return {path};
    }
    typed = base::closest_name(typed, all_names).value_or(typed);
  }
  std::erase_if(all, [typed](const CommandPath& path) { return path.back()->name != typed; });
  return all;
}

class CommandLineParser {
 public:
  CommandLineParser(const Command& program, const std::vector<std::string>& words)
      : words_(words), path_{&program} {}

  ParsedCommandLine run() {
    for (word_index_ = 0; word_index_ < words_.size(); ++word_index_) {
      const std::string& word = words_[word_index_];
      if (seen_double_dash_ || (text_has_begun() && !rest_is_options())) {
        parse_word(word);
        seen_double_dash_ = seen_double_dash_ || word == "--";
      } else if (word == "--") {
        seen_double_dash_ = true;
      } else if (is_help(word) || word == "--version") {
        if (!text_has_begun()) {
          return {.action = is_help(word) ? ParseAction::help : ParseAction::version, .path = help_path()};
        }
        reject_word(word);
      } else if (const Option* const option = find_option(word)) {
        parse_option(*option);
      } else if (looks_like_option(word)) {
        reject_word(word);
      } else {
        parse_word(word);
      }
    }
    if (has_help_command_ && (!has_unknown_command_ || suggestions_.size() == 1)) {
      return {.action = ParseAction::help, .path = help_path()};
    }
    check_complete();
    return {.action = error_.empty() ? ParseAction::run : ParseAction::error,
            .path = path_,
            .error = error_,
            .option_values = option_values_};
  }

 private:
  // Records a usage error, unless an earlier one was recorded.
  void record_error(std::string message) {
    if (error_.empty()) {
      error_ = std::move(message);
    }
  }

  // Returns the command whose help to print. An unknown command with exactly one suggestion resolves to that
  // suggestion, so `parley backup --help` explains `parley cluster backup`.
  [[nodiscard]] CommandPath help_path() const {
    return suggestions_.size() == 1 ? suggestions_.front() : path_;
  }

  void handle_unknown_command(const std::string& word) {
    if (word == "help") {
      has_help_command_ = true;
      return;
    }
    if (std::exchange(has_unknown_command_, true)) {
      return;
    }
    std::vector<std::string> names;
    if (word == "version") {
      names.emplace_back("--version");
    } else {
      suggestions_ = likely_commands(word, path_);
    }
    for (const CommandPath& path : suggestions_) {
      const bool is_here = path[path.size() - 2] == path_.back();
      names.push_back(is_here ? path.back()->name : full_command_name(path));
    }
    record_error("unknown command \"" + word + "\"" +
                 (names.empty() ? "" : fmt::format("; did you mean {}?", fmt::join(names, " or "))));
  }

  [[nodiscard]] bool text_is_next() const {
    const auto& arguments = path_.back()->arguments;
    return argument_index_ < arguments.size() && arguments[argument_index_].arity == Arity::text;
  }
  [[nodiscard]] bool text_has_begun() const { return text_is_next() && words_in_argument_ > 0; }

  void reject_word(const std::string& word) {
    unexpected_.push_back(word);
    may_be_text_ = may_be_text_ || text_is_next();
  }

  [[nodiscard]] const Option* find_option(std::string_view word) const {
    for (const Command* const command : std::views::reverse(path_)) {
      const auto found = std::ranges::find_if(command->options, [word](const Option& option) {
        return option.name == option_name_of(word) || option.short_name == word;
      });
      if (found != command->options.end()) {
        return &*found;
      }
    }
    return nullptr;
  }

  [[nodiscard]] std::vector<std::string_view> option_names() const {
    std::vector<std::string_view> names = {"--help"};
    for (const Command* const command : path_) {
      const auto more = names_of(command->options);
      names.insert(names.end(), more.begin(), more.end());
    }
    return names;
  }

  // True if all remaining words are options or their values, which means that the free-text argument has
  // ended.
  [[nodiscard]] bool rest_is_options() const {
    for (std::size_t at = word_index_; at < words_.size(); ++at) {
      if (!looks_like_option(words_[at])) {
        return false;
      }
      const Option* const option = find_option(words_[at]);
      if (option != nullptr && !option->may_follow_text) {
        return false;
      }
      at += option != nullptr && !option->value_name.empty() && !words_[at].contains('=') ? 1 : 0;
    }
    return true;
  }

  void parse_option(const Option& option) {
    const std::string& word = words_[word_index_];
    const auto equals = word.find('=');
    std::string value = "true";
    if (equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else if (!option.value_name.empty()) {
      if (++word_index_ == words_.size()) {
        return record_error(option.name + " needs a value" + free_text_hint());
      }
      value = words_[word_index_];
    }
    if (option.value_name.empty()) {
      const auto normalized = normalize_bool(value);
      if (!normalized) {
        return record_error(fmt::format("{} takes no value", option.name));
      }
      value = *normalized;
    } else if (!option_values_.insert_or_assign(option.name, value).second && !option.is_repeatable) {
      return record_error(option.name + " was given more than once" + free_text_hint());
    }
    if (const ParseStatus status = option.parse(value); !status) {
      record_error(option.name + ": " + status.error());
    }
  }

  [[nodiscard]] std::string free_text_hint() const {
    return text_has_begun()
               ? "; if it is part of the text, put -- before the text: " + full_command_name(path_) +
                     " NAME -- TEXT"
               : "";
  }

  void parse_word(const std::string& word) {
    const Command& command = *path_.back();
    if (!command.subcommands.empty()) {
      const auto found = std::ranges::find(command.subcommands, word, &Command::name);
      if (found == command.subcommands.end()) {
        return handle_unknown_command(word);
      }
      path_.push_back(&*found);
      return;
    }
    if (argument_index_ == command.arguments.size()) {
      return reject_word(word);
    }
    const Argument& argument = command.arguments[argument_index_];
    if (const ParseStatus status = argument.parse(word); !status) {
      record_error(argument.name + ": " + status.error());
    }
    ++words_in_argument_;
    if (argument.arity == Arity::one || argument.arity == Arity::optional) {
      ++argument_index_;
      words_in_argument_ = 0;
    }
  }

  // Reports the errors that show only after the last word: unexpected words, or a missing command or
  // argument.
  void check_complete() {
    const Command& command = *path_.back();
    if (has_unknown_command_) {
      return;
    }
    if (!unexpected_.empty()) {
      std::string words;
      for (const std::string& word : unexpected_) {
        words += " " + word;
      }
      record_error("unexpected arguments:" + words +
                   (may_be_text_ ? "; if they are part of the text, put -- before the text: " +
                                       full_command_name(path_) + " NAME -- TEXT"
                                 : did_you_mean(option_name_of(unexpected_.front()), option_names())));
    }
    if (!command.subcommands.empty()) {
      record_error("no command was given");
    }
    if (argument_index_ < command.arguments.size() && words_in_argument_ == 0 &&
        command.arguments[argument_index_].arity != Arity::optional &&
        !option_values_.contains(command.arguments[argument_index_].optional_with)) {
      record_error(command.arguments[argument_index_].name + " is required" +
                   (text_is_next() ? "; use - to read it from standard input" : ""));
    }
  }

  const std::vector<std::string>& words_;
  std::size_t word_index_ = 0;
  CommandPath path_;
  std::size_t argument_index_ = 0;     // The index of the argument that receives the next word.
  std::size_t words_in_argument_ = 0;  // How many words that argument has received.
  bool seen_double_dash_ = false;
  bool has_unknown_command_ = false;
  bool may_be_text_ = false;  // An unexpected word may have been meant as free text.
  bool has_help_command_ = false;
  std::vector<CommandPath> suggestions_;  // The commands that an unknown command may stand for.
  std::map<std::string, std::string> option_values_;
  std::vector<std::string> unexpected_;
  std::string error_;  // The first usage error.
};

std::string help_row(const std::string& name, const std::string& help) {
  constexpr std::size_t kColumn = 28;
  return name.size() + 3 > kColumn ? fmt::format("  {}\n{:{}}{}\n", name, "", kColumn, help)
                                   : fmt::format("  {:<{}}{}\n", name, kColumn - 2, help);
}

std::string usage_of(const Argument& argument) {
  switch (argument.arity) {
    case Arity::one:
      return argument.name;
    case Arity::optional:
      return "[" + argument.name + "]";
    default:
      return argument.name + "...";
  }
}

}  // namespace

ParsedCommandLine parse_command_line(const Command& program, const std::vector<std::string>& words) {
  return CommandLineParser(program, words).run();
}

std::string full_command_name(const CommandPath& path) {
  std::string name;
  for (const Command* const command : path) {
    name += (name.empty() ? "" : " ") + command->name;
  }
  return name;
}

std::string format_help(const CommandPath& path) {
  const Command& command = *path.back();
  std::string usage =
      "Usage: " + full_command_name(path) + " [OPTIONS]" + (command.subcommands.empty() ? "" : " COMMAND");
  std::string arguments;
  for (const Argument& argument : command.arguments) {
    usage += " " + usage_of(argument);
    arguments += help_row(usage_of(argument), argument.help);
  }
  std::string options = help_row("-h, --help", "Show this help and exit");
  if (path.size() == 1) {
    options += help_row("--version", "Show the version and exit");
  }
  for (const Option& option : command.options) {
    options +=
        help_row(option.name + (option.value_name.empty() ? "" : " " + option.value_name), option.help);
  }
  std::string commands;
  std::string group;
  for (const Command& subcommand : command.subcommands) {
    // Scripts and completions read the lines up to the next blank line, and take those that are indented by
    // exactly two spaces for commands. A heading must therefore be indented further.
    if (std::exchange(group, subcommand.group) != subcommand.group) {
      commands += fmt::format("    --- {} ---\n", subcommand.group);
    }
    commands += help_row(subcommand.name, subcommand.help);
  }
  return command.help + "\n" + usage + "\n" + (arguments.empty() ? "" : "\nArguments:\n" + arguments) +
         "\nOptions:\n" + options + (commands.empty() ? "" : "\nSubcommands:\n" + commands) + "\n" +
         command.footer + "\n";
}

}  // namespace parley::cli
