// What the main() of a small program needs: parse the command line, and then either print the help, the
// version or a usage error, or run.
//
//   int main(int argc, char** argv) {
//     int seconds = 10;
//     const args::Command program{.name = "example",
//                                 .help = "Waits for a while.",
//                                 .options = {{.name = "--seconds",
//                                              .value_name = "N",
//                                              .help = "How long to wait (default: 10)",
//                                              .parse = args::integer_into(seconds, 1, 60)}}};
//     const auto run = [&](const args::ParsedCommandLine&) { return wait_for(seconds); };
//     return args::run_program(program, argc, argv, run);
//   }
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "args/command.h"
#include "args/command_line.h"

namespace parley::args {

inline constexpr int kUsageExitCode = 2;

// Returns argv without the program's name.
[[nodiscard]] std::vector<std::string> words_of(int argc, char** argv);

// Prints the help or the version to standard output, or the usage error to standard error, as `parsed.action`
// demands. Prints nothing for ParseAction::run.
void print_outcome(const ParsedCommandLine& parsed);

// Parses the command line. For --help and --version, calls print_outcome() and returns 0. For a usage error,
// calls print_outcome() and returns kUsageExitCode. Otherwise calls `run` and returns its result.
[[nodiscard]] int run_program(const Command& program, int argc, char** argv,
                              const std::function<int(const ParsedCommandLine&)>& run);

}  // namespace parley::args
