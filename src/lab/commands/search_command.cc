// `parley-lab search`: finds short counterexamples, and saves them as trace files.
#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "args/value_parsers.h"
#include "base/text/trim_and_split.h"
#include "lab/checkers/promises.h"
#include "lab/commands/common_options.h"
#include "lab/commands/console.h"
#include "lab/commands/output_file.h"
#include "lab/commands/subcommand.h"
#include "lab/protocols/registry.h"
#include "lab/search/counterexample_search.h"

namespace parley::lab {
namespace {

constexpr std::size_t kMaxEnumeratedStepsOption = 5;
constexpr std::uint64_t kMaxSearchedSchedules = 10'000'000;

struct SearchCommandOptions {
  SearchOptions search;
  const Protocol* protocol = nullptr;
  std::string output_folder;
};

args::Option promise_option(std::optional<Promise>& into) {
  std::vector<std::string_view> names;
  for (const Promise promise : kAllPromises) {
    names.push_back(promise_name(promise));
  }
  const std::string choices = fmt::format("{}", fmt::join(names, ", "));
  const auto parse = [&into, choices](const std::string& value) -> args::ParseStatus {
    into = find_promise(base::trimmed(value));
    if (!into) {
      return std::unexpected(fmt::format("there is no promise \"{}\"; use one of {}", value, choices));
    }
    return {};
  };
  return {.name = "--promise",
          .value_name = "NAME",
          .help = fmt::format("One of {} (default: all)", choices),
          .parse = parse};
}

CommandResult run_search(const SearchCommandOptions& options) {
  const std::filesystem::path folder = options.output_folder;
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    return std::unexpected(fmt::format("cannot create the folder {}: {}", folder.string(), error.message()));
  }
  for (const Protocol& protocol :
       options.protocol == nullptr ? all_protocols() : std::span(options.protocol, 1)) {
    const std::vector<Counterexample> counterexamples = find_counterexamples(protocol, options.search);
    if (counterexamples.empty()) {
      print_line(fmt::format("{}: the search found no counterexample", protocol.name));
    }
    for (const Counterexample& found : counterexamples) {
      const std::string path = folder / (found.name + ".json");
      if (const auto written = write_output_file(path, format_trace(found.trace)); !written) {
        return std::unexpected(written.error());
      }
      const std::size_t steps = found.trace.schedule.steps.size();
      print_line(
          fmt::format("{}: {} step{}; {}", path, steps, steps == 1 ? "" : "s",
                      found.is_shortest ? "no enumerated schedule is shorter" : "no step can be removed"));
    }
  }
  return ExitCode::done;
}

}  // namespace

args::Command search_command() {
  const auto options = std::make_shared<SearchCommandOptions>();
  SearchOptions& search = options->search;
  return {
      .name = "search",
      .help = "Find a short schedule that breaks each promise, and save it as a trace file",
      .footer = "Example:\n  parley-lab search --protocol bully --promise nothing-lost --output traces",
      .options = {{.name = "--output",
                   .value_name = "DIR",
                   .help = "The folder for the files, which are named PROTOCOL-PROMISE.json (required)",
                   .parse = args::path_into(options->output_folder),
                   .is_required = true},
                  protocol_option(options->protocol, "all except the variant"),
                  promise_option(search.promise),
                  {.name = "--steps",
                   .value_name = "N",
                   .help = fmt::format("First try every schedule of up to N steps (default: {})",
                                       search.enumerated_steps),
                   .parse = args::integer_into(search.enumerated_steps, 0, kMaxEnumeratedStepsOption)},
                  {.name = "--schedules",
                   .value_name = "N",
                   .help = fmt::format("Then try N random schedules (default: {})", search.random_schedules),
                   .parse = args::integer_into(search.random_schedules, 0, kMaxSearchedSchedules)},
                  seed_option(search.seed),
                  threads_option(search.threads)},
      .handler = CommandHandler([options] { return run_search(*options); })};
}

}  // namespace parley::lab
