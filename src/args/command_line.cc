#include "args/command_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include "args/help.h"
#include "base/text/closest_name.h"

namespace parley::args {
namespace {

bool is_flag(const Option& option) { return option.value_name.empty(); }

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

// Returns the commands that the user may have meant by `typed`, which is not a subcommand of `at`. The
// function searches for the following in order, and returns the first result that is not empty:
//   - The commands anywhere in the program that have exactly this name.
//   - The subcommand of `at` with the closest name, if one is close.
//   - The commands anywhere in the program with the closest name, if one is close.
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
      : words_(words), syntax_(program.syntax), path_{&program} {}

  ParsedCommandLine run() {
    for (word_index_ = 0; word_index_ < words_.size(); ++word_index_) {
      const std::string& word = words_[word_index_];
      if (seen_double_dash_ || (text_has_begun() && !rest_is_options())) {
        parse_word(word);
        seen_double_dash_ = seen_double_dash_ || word == "--";
      } else if (word == "--") {
        seen_double_dash_ = true;
        result_.has_double_dash = true;
      } else if (const bool is_help = is_help_option(syntax_, word); is_help || is_version_option(word)) {
        if (text_has_begun()) {
          reject_word(word);
        } else if (syntax_ == Syntax::standard) {
          return {.action = is_help ? ParseAction::help : ParseAction::version, .path = help_path()};
        } else if (is_help) {
          has_deferred_help_ = true;
        } else {
          deferred_version_ = attached_value(syntax_, word).value_or("true");
        }
      } else if (const Option* const option = find_option(word)) {
        parse_option(*option);
      } else if (looks_like_option(syntax_, word)) {
        reject_word(word);
      } else {
        parse_word(word);
      }
    }
    return finish();
  }

 private:
  // Decides on the action after the last word.
  ParsedCommandLine finish() {
    if (deferred_version_ && read_flag("--version", *deferred_version_).value_or(false) && !has_error()) {
      return {.action = ParseAction::version, .path = path_};
    }
    apply_deferred_values();
    if ((has_deferred_help_ && !has_error()) ||
        (has_help_command_ && (!has_unknown_command_ || suggestions_.size() == 1))) {
      return {.action = ParseAction::help, .path = help_path()};
    }
    if (syntax_ == Syntax::standard) {
      // Report unexpected words before missing options, because a required option may just have been
      // mistyped.
      check_unexpected_words();
      check_option_rules();
    } else {
      check_option_rules();
      check_unexpected_words();
    }
    check_missing_words();
    result_.action = has_error() ? ParseAction::error : ParseAction::run;
    result_.path = path_;
    return result_;
  }

  [[nodiscard]] bool has_error() const { return result_.error_kind != ErrorKind::none; }

  // Records a usage error, unless an earlier one was recorded.
  void record_error(ErrorKind kind, std::string message, const std::string& option_name = {}) {
    if (!has_error()) {
      result_.error = std::move(message);
      result_.error_kind = kind;
      result_.error_option = option_name;
    }
  }

  [[nodiscard]] bool is_version_option(std::string_view word) const {
    return !path_.front()->version.empty() &&
           (syntax_ == Syntax::legacy ? option_name_of(word) : word) == "--version";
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
      // For "unmute", suggest "mute --undo". Plain "mute" would do the opposite of what the user wants.
      if (word == "un" + path.back()->name &&
          std::ranges::count(path.back()->options, std::string_view("--undo"), &Option::name) > 0) {
        names.back() += " --undo";
      }
    }
    record_error(ErrorKind::unknown_command,
                 "unknown command \"" + word + "\"" +
                     (names.empty() ? misplaced_option_hint()
                                    : fmt::format("; did you mean {}?", fmt::join(names, " or "))));
  }

  // A subcommand's option is unknown before the subcommand's name, so the parser takes the option's value for
  // a command. Returns a hint about that mistake if the previous word was an unknown option.
  [[nodiscard]] std::string misplaced_option_hint() const {
    const auto& rejected = result_.unexpected_words;
    if (rejected.empty() || rejected.back() != words_[word_index_ - 1]) {
      return "";
    }
    return fmt::format("; if it is the value of {}, put that option after the command", rejected.back());
  }

  [[nodiscard]] bool text_is_next() const {
    const auto& arguments = path_.back()->arguments;
    return argument_index_ < arguments.size() && arguments[argument_index_].arity == Arity::text;
  }
  [[nodiscard]] bool text_has_begun() const { return text_is_next() && words_in_argument_ > 0; }

  [[nodiscard]] std::string hint_for_unexpected(const std::string& word) const {
    if (may_be_text_) {
      return "; if they are part of the text, put -- before the text: " + usage_with_separator();
    }
    const std::string suggestion = did_you_mean(option_name_of(word), option_names());
    return suggestion.empty() && !word.starts_with('-') ? "; if a value contains spaces, put it in quotes"
                                                        : suggestion;
  }

  void reject_word(const std::string& word) {
    result_.unexpected_words.push_back(word);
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

  // Returns the options of the selected command and of its parents, in the order of their declaration.
  [[nodiscard]] std::vector<const Option*> accepted_options() const {
    std::vector<const Option*> options;
    for (const Command* const command : path_) {
      for (const Option& option : command->options) {
        options.push_back(&option);
      }
    }
    return options;
  }

  [[nodiscard]] std::vector<std::string_view> option_names() const {
    std::vector<std::string_view> names = {"--help"};
    for (const Option* const option : accepted_options()) {
      names.emplace_back(option->name);
    }
    return names;
  }

  // True if each remaining word is an option that may follow free text, the value of such an option, or an
  // unknown option. The free-text argument has then ended.
  [[nodiscard]] bool rest_is_options() const {
    for (std::size_t at = word_index_; at < words_.size(); ++at) {
      if (!looks_like_option(syntax_, words_[at])) {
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
    ++result_.option_counts[option.name];
    const std::vector<std::string> values = take_values(option);
    if (values.empty()) {
      return record_error(ErrorKind::missing_value, option.name + " needs a value" + free_text_hint(),
                          option.name);
    }
    if (syntax_ == Syntax::standard) {
      check_repetition(option);
      return apply_values(option, values);
    }
    std::vector<std::string>& deferred = deferred_values_[&option];
    if (is_flag(option)) {
      deferred.clear();
    }
    deferred.insert(deferred.end(), values.begin(), values.end());
  }

  // The current word names `option`. Returns the option's values, which are attached to that word or follow
  // it, and advances past the words that hold them. The result is empty if a required value is missing.
  std::vector<std::string> take_values(const Option& option) {
    std::vector<std::string> values;
    if (const auto attached = attached_value(syntax_, words_[word_index_])) {
      values.emplace_back(*attached);
    } else if (is_flag(option)) {
      values.emplace_back("true");
    } else if (option.arity == Arity::optional) {
      values.push_back(value_is_next() ? words_[++word_index_] : std::string());
      if (syntax_ == Syntax::legacy && has_next_word() && words_[word_index_ + 1] == "--") {
        ++word_index_;  // This "--" ends only the option's value. More options may follow.
      }
    } else if (has_next_word()) {
      values.push_back(words_[++word_index_]);
    }
    while (option.arity == Arity::many && value_is_next()) {
      values.push_back(words_[++word_index_]);
    }
    return values;
  }

  [[nodiscard]] bool has_next_word() const { return word_index_ + 1 < words_.size(); }
  [[nodiscard]] bool value_is_next() const {
    return has_next_word() && words_[word_index_ + 1] != "--" &&
           !looks_like_option(syntax_, words_[word_index_ + 1]);
  }

  void check_repetition(const Option& option) {
    if (!is_flag(option) && !option.is_repeatable && result_.option_counts.at(option.name) > 1) {
      record_error(ErrorKind::repeated_option, option.name + " was given more than once" + free_text_hint(),
                   option.name);
    }
  }

  // Interprets a flag's value. Records an error if it is not a boolean.
  std::optional<bool> read_flag(const std::string& name, std::string_view value) {
    const auto is_set = parse_boolean(syntax_, value);
    if (!is_set) {
      record_error(ErrorKind::invalid_value, name + " takes no value", name);
    }
    return is_set;
  }

  void apply_values(const Option& option, const std::vector<std::string>& values) {
    for (const std::string& value : values) {
      ParseStatus status;
      if (!is_flag(option)) {
        result_.option_values.insert_or_assign(option.name, value);
        status = option.parse(value);
      } else if (const auto is_set = read_flag(option.name, value)) {
        status = option.parse(*is_set ? "true" : "false");
      }
      if (!status) {
        record_error(ErrorKind::invalid_value, option.name + ": " + status.error(), option.name);
      }
    }
  }

  void apply_deferred_values() {
    for (const Option* const option : accepted_options()) {
      if (const auto deferred = deferred_values_.find(option); deferred != deferred_values_.end()) {
        apply_values(*option, deferred->second);
        check_repetition(*option);
      }
    }
  }

  // Returns the command with `--` before its free text, such as "parley send NAME -- TEXT".
  [[nodiscard]] std::string usage_with_separator() const {
    std::string usage = full_command_name(path_);
    for (const Argument& argument : path_.back()->arguments) {
      usage += (argument.arity == Arity::text ? " -- " : " ") + argument.name;
    }
    return usage;
  }

  [[nodiscard]] std::string free_text_hint() const {
    return text_has_begun() ? "; if it is part of the text, put -- before the text: " + usage_with_separator()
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
      record_error(ErrorKind::invalid_value, argument.name + ": " + status.error());
    }
    ++words_in_argument_;
    if (argument.arity == Arity::one || argument.arity == Arity::optional) {
      ++argument_index_;
      words_in_argument_ = 0;
    }
  }

  // Checks each option's `is_required`, `needs` and `excludes`.
  void check_option_rules() {
    for (const Option* const option : accepted_options()) {
      const std::string& name = option->name;
      if (!result_.has(name)) {
        if (option->is_required) {
          record_error(ErrorKind::missing_required, name + " is required", name);
        }
      } else if (!option->needs.empty() && !result_.has(option->needs)) {
        record_error(ErrorKind::missing_needed, name + " requires " + option->needs, name);
      } else if (result_.has(option->excludes)) {
        record_error(ErrorKind::excluded_option, name + " cannot be combined with " + option->excludes, name);
      }
    }
  }

  void check_unexpected_words() {
    if (const auto& surplus = result_.unexpected_words; !surplus.empty()) {
      std::string words;
      for (const std::string& word : surplus) {
        words += " " + word;
      }
      record_error(ErrorKind::unexpected_words,
                   "unexpected arguments:" + words + hint_for_unexpected(surplus.front()));
    }
  }

  // Reports a missing command or argument.
  void check_missing_words() {
    const Command& command = *path_.back();
    if (!command.subcommands.empty()) {
      record_error(ErrorKind::missing_required, "no command was given");
    }
    if (argument_index_ < command.arguments.size() && words_in_argument_ == 0 &&
        command.arguments[argument_index_].arity != Arity::optional &&
        !result_.option_values.contains(command.arguments[argument_index_].optional_with)) {
      const Argument& missing = command.arguments[argument_index_];
      const std::string& hint = missing.hint_if_missing;
      record_error(ErrorKind::missing_required,
                   missing.name + " is required" + (hint.empty() ? "" : "; " + hint));
    }
  }

  const std::vector<std::string>& words_;
  Syntax syntax_;
  std::size_t word_index_ = 0;
  CommandPath path_;
  std::size_t argument_index_ = 0;     // The index of the argument that receives the next word.
  std::size_t words_in_argument_ = 0;  // How many words that argument has received.
  bool seen_double_dash_ = false;
  bool has_unknown_command_ = false;
  // True if a word that looks like an option, such as `-x`, was rejected where the command accepts free text.
  // The user may have meant the word as part of that text. The error then suggests putting `--` before the
  // text.
  bool may_be_text_ = false;
  bool has_help_command_ = false;
  std::vector<CommandPath> suggestions_;  // The commands that an unknown command may stand for.
  ParsedCommandLine result_;

  // With Syntax::legacy, the parser reads all words before it acts on any option. Until then, the values wait
  // here.
  std::map<const Option*, std::vector<std::string>> deferred_values_;
  std::optional<std::string_view> deferred_version_;  // The value of the last --version.
  bool has_deferred_help_ = false;
};

}  // namespace

ParsedCommandLine parse_command_line(const Command& program, const std::vector<std::string>& words) {
  return CommandLineParser(program, words).run();
}

}  // namespace parley::args
