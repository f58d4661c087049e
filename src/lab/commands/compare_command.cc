// `parley-lab compare`: runs the protocols under the same random schedules, and prints the table of results.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>

#include "args/value_parsers.h"
#include "lab/commands/common_options.h"
#include "lab/commands/console.h"
#include "lab/commands/subcommand.h"
#include "lab/experiment/comparison.h"
#include "lab/experiment/comparison_report.h"
#include "lab/protocols/registry.h"

namespace parley::lab {
namespace {

constexpr std::uint64_t kMaxComparedSchedules = 100'000'000;

struct CompareOptions {
  ComparisonOptions comparison;
  const Protocol* protocol = nullptr;
  bool prints_json = false;
  bool requires_promises = false;
};

// A run that the simulator stopped was not checked to its end, so it does not count as keeping the promises.
bool kept_all_promises(const ProtocolResults& results) {
  return std::ranges::all_of(results.by_fault, [](const RunCounts& counts) {
    return counts.stopped == 0 && counts.broken == RunCounts().broken;
  });
}

CommandResult run_compare(const CompareOptions& options) {
  const Comparison comparison = compare_protocols(
      options.protocol == nullptr ? all_protocols() : std::span(options.protocol, 1), options.comparison);
  fmt::print("{}",
             options.prints_json ? format_comparison_json(comparison) : format_comparison_table(comparison));
  if (options.requires_promises && !std::ranges::all_of(comparison.protocols, kept_all_promises)) {
    print_error("some runs broke a promise or were stopped");
    return ExitCode::failed;
  }
  return ExitCode::done;
}

}  // namespace

args::Command compare_command() {
  const auto options = std::make_shared<CompareOptions>();
  return {
      .name = "compare",
      .help = "Simulate the protocols under the same random faults, and count the promises that each breaks",
      .footer =
          "A schedule is a random sequence of requests, crashes, restarts and partitions.\n\n"
          "Example:\n  parley-lab compare --schedules 10000",
      .options = {{.name = "--schedules",
                   .value_name = "N",
                   .help =
                       fmt::format("The number of schedules (default: {})", options->comparison.schedules),
                   .parse = args::integer_into(options->comparison.schedules, 1, kMaxComparedSchedules)},
                  seed_option(options->comparison.seed),
                  protocol_option(options->protocol, "all except the variant"),
                  threads_option(options->comparison.threads),
                  {.name = "--json",
                   .help = "Print the results as JSON",
                   .parse = args::flag_into(options->prints_json)},
                  {.name = "--check",
                   .help = "Exit with code 1 if any run breaks a promise or has to be stopped",
                   .parse = args::flag_into(options->requires_promises)}},
      .handler = CommandHandler([options] { return run_compare(*options); })};
}

}  // namespace parley::lab
