#include "args/program.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "args/help.h"

namespace parley::args {

std::vector<std::string> words_of(int argc, char** argv) { return {argv + 1, argv + std::max(argc, 1)}; }

void print_outcome(const ParsedCommandLine& parsed) {
  const Command& program = *parsed.path.front();
  switch (parsed.action) {
    case ParseAction::help:
      fmt::print("{}", format_help(parsed.path));
      break;
    case ParseAction::version:
      fmt::print("{} {}\n", program.name, program.version);
      break;
    case ParseAction::error:
      fmt::print(stderr, "{}: {}\nsee {} --help\n", program.name, parsed.error,
                 full_command_name(parsed.path));
      break;
    case ParseAction::run:
      break;
  }
}

int run_program(const Command& program, int argc, char** argv,
                const std::function<int(const ParsedCommandLine&)>& run) {
  const ParsedCommandLine parsed = parse_command_line(program, words_of(argc, argv));
  if (parsed.action == ParseAction::run) {
    return run(parsed);
  }
  print_outcome(parsed);
  return parsed.action == ParseAction::error ? kUsageExitCode : 0;
}

}  // namespace parley::args
