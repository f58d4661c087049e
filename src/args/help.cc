#include "args/help.h"

#include <fmt/format.h>

#include <cstddef>
#include <utility>

namespace parley::args {
namespace {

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

std::string option_sections(const CommandPath& path) {
  const Command& command = *path.back();
  std::string text = "\nOptions:\n" + help_row("-h, --help", "Show this help and exit");
  if (path.size() == 1 && !command.version.empty()) {
    text += help_row("--version", "Show the version and exit");
  }
  std::string group;
  for (const Option& option : command.options) {
    if (std::exchange(group, option.group) != option.group) {
      text += "\n" + option.group + ":\n";
    }
    text += help_row(option.name + (option.value_name.empty() ? "" : " " + option.value_name), option.help);
  }
  return text;
}

}  // namespace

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
  std::string commands;
  std::string group;
  for (const Command& subcommand : command.subcommands) {
    // Indent a group's heading by four spaces, and put no blank line before it. The scripts that parse the
    // help stop at a blank line, and treat each line that is indented by exactly two spaces as a command.
    if (std::exchange(group, subcommand.group) != subcommand.group) {
      commands += fmt::format("    --- {} ---\n", subcommand.group);
    }
    commands += help_row(subcommand.name, subcommand.help);
  }
  return command.help + "\n" + usage + "\n" + (arguments.empty() ? "" : "\nArguments:\n" + arguments) +
         option_sections(path) + (commands.empty() ? "" : "\nSubcommands:\n" + commands) +
         (command.footer.empty() ? "" : "\n" + command.footer + "\n");
}

}  // namespace parley::args
