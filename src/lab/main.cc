// The entry point of `parley-lab`, which runs three ways to replicate a chat under the same faults.
#include <any>
#include <exception>
#include <string>
#include <vector>

#include "args/command_line.h"
#include "args/program.h"
#include "base/os/standard_descriptors.h"
#include "base/version.h"
#include "lab/commands/console.h"
#include "lab/commands/subcommand.h"

namespace parley::lab {
namespace {

args::Command lab_program() {
  return {
      .name = "parley-lab",
      .help =
          "Compares three ways to replicate a chat: a bully election, writing to all servers, and Raft.\n"
          "It is for teaching. To run a real chat, use parleyd.",
      .footer = "Without a command, parley-lab opens the page. parley-lab COMMAND --help explains a command.",
      .subcommands = {page_command(), compare_command(), search_command(), replay_command(),
                      check_raft_command(), serve_command(), client_command()},
      .version = base::version()};
}

// Returns true if the command line is empty or begins with an option of the `page` command. The program then
// runs that command, although the user has not named it.
bool implies_page_command(const std::vector<std::string>& words) {
  return words.empty() || words[0].starts_with("--port") || words[0] == "--no-browser";
}

ExitCode run_lab(std::vector<std::string> words) {
  if (implies_page_command(words)) {
    words.insert(words.begin(), "page");
  } else if (words[0].starts_with("--schedules")) {
    words.insert(words.begin(), "compare");
  }
  const args::Command program = lab_program();
  const args::ParsedCommandLine parsed = args::parse_command_line(program, words);
  if (parsed.action != args::ParseAction::run) {
    args::print_outcome(parsed);
    return parsed.action == args::ParseAction::error ? ExitCode::usage : ExitCode::done;
  }
  const CommandResult result = std::any_cast<CommandHandler>(parsed.path.back()->handler)();
  if (!result) {
    print_error(result.error());
  }
  return result.value_or(ExitCode::usage);
}

}  // namespace
}  // namespace parley::lab

int main(int argc, char** argv) {
  parley::base::reserve_standard_descriptors();
  try {
    return static_cast<int>(parley::lab::run_lab(parley::args::words_of(argc, argv)));
  } catch (const std::exception& error) {  // For example, the disk is full.
    parley::lab::print_error(error.what());
    return static_cast<int>(parley::lab::ExitCode::usage);
  }
}
