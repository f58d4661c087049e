#include "sim/command_line.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include "args/command_line.h"
#include "args/program.h"
#include "args/value_parsers.h"
#include "base/text/parse_decimal.h"

namespace parley::sim {
namespace {

// The exit codes for the usage errors that the argument parser finds. Released versions used these numbers,
// so they must not change.
constexpr int kExitNotANumber = 104;
constexpr int kExitOutOfRange = 105;
constexpr int kExitMissingOption = 107;
constexpr int kExitExcludedOption = 108;
constexpr int kExitUnexpectedWord = 109;
constexpr int kExitWrongValueCount = 114;

// Accepts "FROM..TO", or a number N, which means 1..N. Returns false if `text` is invalid.
bool parse_seeds(const std::string& text, SeedRange& seeds) {
  const std::size_t dots = text.find("..");
  const auto first = dots == std::string::npos ? 1 : base::parse_decimal<std::uint64_t>(text.substr(0, dots));
  const auto last =
      base::parse_decimal<std::uint64_t>(dots == std::string::npos ? text : text.substr(dots + 2));
  if (!first || !last || *first > *last) {
    return false;
  }
  seeds.first = *first;
  seeds.last = *last;
  return true;
}

// Reads a number as C does, so 0x10, 020 and 16 are equal, -1 is the largest number, and an empty text is 0.
std::optional<std::uint64_t> parse_c_number(const std::string& text) {
  char* end = nullptr;
  const std::uint64_t number = std::strtoull(text.c_str(), &end, 0);
  return end == text.c_str() + text.size() ? std::optional(number) : std::nullopt;
}

args::ValueParser c_number_into(std::uint64_t& into) {
  return [&into](const std::string& value) -> args::ParseStatus {
    const auto number = parse_c_number(value);
    if (!number) {
      return std::unexpected(fmt::format("\"{}\" is not a whole number", value));
    }
    into = *number;
    return {};
  };
}

args::ValueParser c_count_into(std::uint32_t& into, std::uint32_t max) {
  return [&into, max](const std::string& value) -> args::ParseStatus {
    const auto number = parse_c_number(value);
    if (!number || value.contains('-') || *number < 1 || *number > max) {
      return std::unexpected(fmt::format("\"{}\" is not a whole number from 1 to {}", value, max));
    }
    into = static_cast<std::uint32_t>(*number);
    return {};
  };
}

// The values that read_arguments() interprets after parsing.
struct RawArguments {
  std::string seeds = "100";
  std::string plant = "none";
};

args::Command describe_program(Arguments& into, RawArguments& raw) {
  RunOptions& options = into.seeds.options;
  return {.name = "parley_sim",
          .help =
              "Runs Parley clusters in virtual time, injects faults chosen by a seed, and checks that every "
              "guarantee holds. Stops at the first failure.",
          .options = {{.name = "--nodes",
                       .value_name = "N",
                       .help = "Nodes per cluster, from 1 to 9 (default: 3 or 5, by seed)",
                       .parse = c_count_into(options.nodes, 9)},
                      {.name = "--seed",
                       .value_name = "SEED",
                       .help = "Run only this seed",
                       .parse = c_number_into(options.seed),
                       .excludes = "--seeds"},
                      {.name = "--seeds",
                       .value_name = "FROM..TO|N",
                       .help = "Seeds to run: a range, or a count (default: 100)",
                       .parse = args::text_into(raw.seeds)},
                      {.name = "--first-faults",
                       .value_name = "N",
                       .help = "Stop injecting faults after this many",
                       .parse = c_number_into(options.max_faults)},
                      {.name = "--trace",
                       .help = "With --seed: print a trace of the run",
                       .parse = args::flag_into(into.prints_trace),
                       .needs = "--seed"},
                      {.name = "--plant",
                       .value_name = "BUG",
                       .help = "Plant one of these bugs: " + planted_bug_names(),
                       .parse = args::text_into(raw.plant)},
                      {.name = "--processes",
                       .value_name = "N",
                       .help = "Number of processes to run in parallel, from 1 to 64 (default: 1)",
                       .parse = c_count_into(into.seeds.processes, 64)},
                      {.name = "--faults",
                       .help = "No effect: fault counts are always printed",
                       .parse = [](const std::string&) { return args::ParseStatus(); }}},
          .syntax = args::Syntax::legacy};
}

int exit_code_for(const args::ParsedCommandLine& parsed) {
  const std::string& option = parsed.error_option;
  switch (parsed.error_kind) {
    case args::ErrorKind::none:
      return 0;
    case args::ErrorKind::invalid_value:
      if (option == "--nodes" || option == "--processes") {
        return kExitOutOfRange;
      }
      return parsed.option_values.contains(option) && parsed.option_counts.at(option) > 1
                 ? kExitWrongValueCount
                 : kExitNotANumber;
    case args::ErrorKind::missing_value:
    case args::ErrorKind::repeated_option:
      return kExitWrongValueCount;
    case args::ErrorKind::missing_needed:
      return kExitMissingOption;
    case args::ErrorKind::excluded_option:
      return kExitExcludedOption;
    default:
      return kExitUnexpectedWord;
  }
}

}  // namespace

std::expected<Arguments, int> read_arguments(const std::vector<std::string>& words) {
  Arguments arguments;
  RawArguments raw;
  const args::Command program = describe_program(arguments, raw);
  const args::ParsedCommandLine parsed = args::parse_command_line(program, words);
  if (parsed.action != args::ParseAction::run) {
    args::print_outcome(parsed);
    return std::unexpected(exit_code_for(parsed));
  }
  const auto planted = planted_bug_named(raw.plant);
  if (!planted) {
    fmt::print(stderr, "unknown planted bug '{}'; see --help for the names\n", raw.plant);
    return std::unexpected(args::kUsageExitCode);
  }
  SeedRange& seeds = arguments.seeds;
  seeds.options.planted_bug = *planted;
  seeds.mixes_sizes = !parsed.has("--nodes");
  if (parsed.has("--seed")) {
    seeds.first = seeds.options.seed;
    seeds.last = seeds.options.seed;
  } else if (!parse_seeds(raw.seeds, seeds)) {
    fmt::print(stderr, "--seeds must be a count or a range FROM..TO, such as 1..1000\n");
    return std::unexpected(args::kUsageExitCode);
  }
  return arguments;
}

}  // namespace parley::sim
