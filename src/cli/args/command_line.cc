#include "cli/args/command_line.h"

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

std::string_view name_in(std::string_view word) { return word.substr(0, word.find('=')); }

// True for words of the form -x, --name and --name=value. Other words with a leading dash, such as "-1" and
// "-->", are ordinary arguments.
bool looks_like_option(std::string_view word) {
  std::string_view name = name_in(word);
  if (!name.starts_with('-')) {
    return false;
  }
  name.remove_prefix(name.starts_with("--") ? 2 : 1);
  return !name.empty() && is_letter(name.front()) && std::ranges::all_of(name, [](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
}

bool is_help(std::string_view word) { return word == "--help" || word == "-h"; }

std::optional<std::string> as_truth(std::string_view value) {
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
std::string meant(std::string_view typed, const std::vector<std::string_view>& names) {
  const auto closest = base::closest_name(typed, names);
  return closest ? fmt::format("; did you mean {}?", *closest) : "";
}

// Appends the paths of all commands below `parent`, at any depth.
void collect_commands(const CommandPath& above, std::vector<CommandPath>& all) {
  for (const Command& command : above.back()->commands) {
    CommandPath path = above;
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
    const auto& here = at.back()->commands;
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

class Parser {
 public:
  Parser(const Command& program, const std::vector<std::string>& words) : words_(words), path_{&program} {}

  Parsed parse() {
    for (at_ = 0; at_ < words_.size(); ++at_) {
      const std::string& word = words_[at_];
      if (options_are_over_ || (text_has_begun() && !rest_is_options())) {
        take_word(word);
        options_are_over_ = options_are_over_ || word == "--";
      } else if (word == "--") {
        options_are_over_ = true;
      } else if (is_help(word) || word == "--version") {
        if (!text_has_begun()) {
          return {.wish = is_help(word) ? Wish::help : Wish::version, .path = help_path()};
        }
        refuse(word);
      } else if (const Option* const option = find_option(word)) {
        take_option(*option);
      } else if (looks_like_option(word)) {
        refuse(word);
      } else {
        take_word(word);
      }
    }
    if (has_help_command_ && (!has_unknown_command_ || likely_.size() == 1)) {
      return {.wish = Wish::help, .path = help_path()};
    }
    look_at_the_end();
    return {.wish = mistake_.empty() ? Wish::run : Wish::mistake,
            .path = path_,
            .mistake = mistake_,
            .values = given_};
  }

 private:
  // Records a usage error, unless an earlier one was recorded.
  void mistake(std::string what) {
    if (mistake_.empty()) {
      mistake_ = std::move(what);
    }
  }

  // Returns the command whose help to print. An unknown command with exactly one suggestion resolves to that
  // suggestion, so `parley backup --help` explains `parley cluster backup`.
  [[nodiscard]] CommandPath help_path() const { return likely_.size() == 1 ? likely_.front() : path_; }

  void take_unknown_command(const std::string& word) {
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
      likely_ = likely_commands(word, path_);
    }
    for (const CommandPath& path : likely_) {
      const bool is_here = path[path.size() - 2] == path_.back();
      names.push_back(is_here ? path.back()->name : name_of(path));
    }
    mistake("there is no command \"" + word + "\"" +
            (names.empty() ? "" : fmt::format("; did you mean {}?", fmt::join(names, " or "))));
  }

  [[nodiscard]] bool text_is_next() const {
    const auto& arguments = path_.back()->arguments;
    return argument_ < arguments.size() && arguments[argument_].arity == Arity::text;
  }
  [[nodiscard]] bool text_has_begun() const { return text_is_next() && taken_ > 0; }

  void refuse(const std::string& word) {
    unexpected_.push_back(word);
    may_be_text_ = may_be_text_ || text_is_next();
  }

  [[nodiscard]] const Option* find_option(std::string_view word) const {
    for (const Command* const command : std::views::reverse(path_)) {
      const auto found = std::ranges::find_if(command->options, [word](const Option& option) {
        return option.name == name_in(word) || option.short_name == word;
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
    for (std::size_t at = at_; at < words_.size(); ++at) {
      if (!looks_like_option(words_[at])) {
        return false;
      }
      const Option* const option = find_option(words_[at]);
      if (option != nullptr && !option->may_follow_text) {
        return false;
      }
      at += option != nullptr && !option->value.empty() && !words_[at].contains('=') ? 1 : 0;
    }
    return true;
  }

  void take_option(const Option& option) {
    const std::string& word = words_[at_];
    const auto equals = word.find('=');
    std::string value = "true";
    if (equals != std::string::npos) {
      value = word.substr(equals + 1);
    } else if (!option.value.empty()) {
      if (++at_ == words_.size()) {
        return mistake(option.name + " needs a value" + cure_of_text());
      }
      value = words_[at_];
    }
    if (option.value.empty()) {
      const auto truth = as_truth(value);
      if (!truth) {
        return mistake(fmt::format("{} takes no value", option.name));
      }
      value = *truth;
    } else if (!given_.insert_or_assign(option.name, value).second && !option.is_list) {
      return mistake(option.name + " is given more than once" + cure_of_text());
    }
    if (const Taken taken = option.take(value); !taken) {
      mistake(option.name + ": " + taken.error());
    }
  }

  [[nodiscard]] std::string cure_of_text() const {
    return text_has_begun() ? "; if it is text, write -- before the text: " + name_of(path_) + " NAME -- TEXT"
                            : "";
  }

  void take_word(const std::string& word) {
    const Command& command = *path_.back();
    if (!command.commands.empty()) {
      const auto found = std::ranges::find(command.commands, word, &Command::name);
      if (found == command.commands.end()) {
        return take_unknown_command(word);
      }
      path_.push_back(&*found);
      return;
    }
    if (argument_ == command.arguments.size()) {
      return refuse(word);
    }
    const Argument& argument = command.arguments[argument_];
    if (const Taken taken = argument.take(word); !taken) {
      mistake(argument.name + ": " + taken.error());
    }
    ++taken_;
    if (argument.arity == Arity::one || argument.arity == Arity::optional) {
      ++argument_;
      taken_ = 0;
    }
  }

  // Reports the errors that show only after the last word: unexpected words, or a missing command or
  // argument.
  void look_at_the_end() {
    const Command& command = *path_.back();
    if (has_unknown_command_) {
      return;
    }
    if (!unexpected_.empty()) {
      std::string words;
      for (const std::string& word : unexpected_) {
        words += " " + word;
      }
      mistake("not expected:" + words +
              (may_be_text_ ? "; if it is text, write -- before the text: " + name_of(path_) + " NAME -- TEXT"
                            : meant(name_in(unexpected_.front()), option_names())));
    }
    if (!command.commands.empty()) {
      mistake("no command was given");
    }
    if (argument_ < command.arguments.size() && taken_ == 0 &&
        command.arguments[argument_].arity != Arity::optional &&
        !given_.contains(command.arguments[argument_].unless)) {
      mistake(command.arguments[argument_].name + " is required" +
              (text_is_next() ? "; - reads it from standard input" : ""));
    }
  }

  const std::vector<std::string>& words_;
  std::size_t at_ = 0;
  CommandPath path_;
  std::size_t argument_ = 0;  // The index of the argument that receives the next word.
  std::size_t taken_ = 0;     // How many words that argument has received.
  bool options_are_over_ = false;
  bool has_unknown_command_ = false;
  bool may_be_text_ = false;  // An unexpected word may have been meant as free text.
  bool has_help_command_ = false;
  std::vector<CommandPath> likely_;  // The commands that an unknown command may stand for.
  std::map<std::string, std::string> given_;
  std::vector<std::string> unexpected_;
  std::string mistake_;  // The first usage error.
};

std::string row(const std::string& name, const std::string& about) {
  constexpr std::size_t kColumn = 28;
  return name.size() + 3 > kColumn ? fmt::format("  {}\n{:{}}{}\n", name, "", kColumn, about)
                                   : fmt::format("  {:<{}}{}\n", name, kColumn - 2, about);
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

Parsed parse(const Command& program, const std::vector<std::string>& words) {
  return Parser(program, words).parse();
}

std::string name_of(const CommandPath& path) {
  std::string name;
  for (const Command* const command : path) {
    name += (name.empty() ? "" : " ") + command->name;
  }
  return name;
}

std::string help_of(const CommandPath& path) {
  const Command& command = *path.back();
  std::string usage = "Usage: " + name_of(path) + " [OPTIONS]" + (command.commands.empty() ? "" : " COMMAND");
  std::string arguments;
  for (const Argument& argument : command.arguments) {
    usage += " " + usage_of(argument);
    arguments += row(usage_of(argument), argument.about);
  }
  std::string options = row("-h, --help", "Print this, and do nothing");
  if (path.size() == 1) {
    options += row("--version", "Print the version, and do nothing");
  }
  for (const Option& option : command.options) {
    options += row(option.name + (option.value.empty() ? "" : " " + option.value), option.about);
  }
  std::string commands;
  std::string group;
  for (const Command& below : command.commands) {
    // Scripts and completions read the lines up to the next blank line, and take those that are indented by
    // exactly two spaces for commands. A heading must therefore be indented further.
    if (std::exchange(group, below.group) != below.group) {
      commands += fmt::format("    --- {} ---\n", below.group);
    }
    commands += row(below.name, below.about);
  }
  return command.about + "\n" + usage + "\n" + (arguments.empty() ? "" : "\nArguments:\n" + arguments) +
         "\nOptions:\n" + options + (commands.empty() ? "" : "\nSubcommands:\n" + commands) + "\n" +
         command.footer + "\n";
}

}  // namespace parley::cli
