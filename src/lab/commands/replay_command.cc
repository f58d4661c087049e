// `parley-lab replay`: simulates a trace file, and describes each step.
#include <fmt/format.h>

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "args/value_parsers.h"
#include "base/os/read_file.h"
#include "lab/checkers/promises.h"
#include "lab/commands/common_options.h"
#include "lab/commands/console.h"
#include "lab/commands/output_file.h"
#include "lab/commands/subcommand.h"
#include "lab/experiment/run.h"
#include "lab/presentation/diagram.h"
#include "lab/presentation/narration.h"
#include "lab/protocols/registry.h"
#include "lab/trace/trace_file.h"

namespace parley::lab {
namespace {

struct ReplayOptions {
  std::string trace_file;
  const Protocol* protocol = nullptr;
  std::string svg_file;
};

std::expected<Trace, std::string> load_trace_file(const std::string& path) {
  const auto text = base::read_text_file(path);
  if (!text) {
    return std::unexpected(text.error());
  }
  auto trace = parse_trace(*text);
  if (!trace) {
    return std::unexpected(fmt::format("{}: {}", path, trace.error()));
  }
  return trace;
}

void print_steps(const Schedule& schedule, const RunRecord& record) {
  const std::vector<StepNarration> steps = narrate(schedule, record);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const std::string label = i < schedule.steps.size() ? fmt::format("{}.", i + 1) : "End.";
    print_line(fmt::format("{:>4} {}", label, steps[i].action));
    print_line("     " + steps[i].result);
    if (!steps[i].violations.empty()) {
      print_line("   ! " + steps[i].violations);
    }
  }
}

void print_verdict(const RunRecord& record) {
  for (const Violation& violation : record.violations) {
    print_line(fmt::format("Broken promise: {}, which says \"{}\".", promise_name(violation.promise),
                           promise_title(violation.promise)));
  }
  if (record.stopped_in_step) {
    print_line("The simulator stopped the run before its end.");
  } else if (record.violations.empty()) {
    print_line("No promise was broken.");
  }
}

CommandResult run_replay(const ReplayOptions& options) {
  const auto trace = load_trace_file(options.trace_file);
  if (!trace) {
    return std::unexpected(trace.error());
  }
  const Protocol& protocol =
      options.protocol != nullptr ? *options.protocol : *find_protocol(trace->protocol);
  // A trace's title describes the outcome under its own protocol, and may be untrue for another.
  const std::string title = protocol.name == trace->protocol && !trace->title.empty()
                                ? trace->title
                                : std::filesystem::path(options.trace_file).filename().string();
  const RunRecord record = record_run(protocol, trace->schedule);
  if (!options.svg_file.empty()) {
    const auto written =
        write_output_file(options.svg_file, draw_diagram(title, protocol, trace->schedule, record));
    if (!written) {
      return std::unexpected(written.error());
    }
  }
  print_line(fmt::format("{}: {}", protocol.title, title));
  print_steps(trace->schedule, record);
  print_verdict(record);
  return ExitCode::done;
}

}  // namespace

args::Command replay_command() {
  const auto options = std::make_shared<ReplayOptions>();
  return {.name = "replay",
          .help = "Simulate a trace file, and describe each step",
          .footer =
              "The page and the command `search` save trace files.\n\n"
              "Example:\n  parley-lab replay traces/bully-nothing-lost.json --protocol raft --svg raft.svg",
          .options = {protocol_option(options->protocol, "the file's"),
                      {.name = "--svg",
                       .value_name = "FILE",
                       .help = "Also save the run as a space-time diagram",
                       .parse = args::path_into(options->svg_file)}},
          .arguments = {{.name = "FILE",
                         .help = "The trace file",
                         .parse = args::path_into(options->trace_file)}},
          .handler = CommandHandler([options] { return run_replay(*options); })};
}

}  // namespace parley::lab
