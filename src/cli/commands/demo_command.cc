// Defines the options of the `demo` command. The demo itself is in the demo folder.
#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <system_error>

#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/demo/auto_script.h"
#include "cli/demo/demo.h"

namespace parley::cli {
namespace {

// Returns the path of parleyd, which is expected in the same folder as this program.
std::filesystem::path parleyd_path() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / "parleyd";
}

ExitCode run_demo(const CliContext& context, demo::DemoOptions options) {
  options.program = parleyd_path();
  options.json = context.json();
  if (!std::filesystem::exists(options.program)) {
    return context.fail_usage("cannot start the nodes: " + options.program.string() + " does not exist");
  }
  return demo::run_demo(options);
}

}  // namespace

void add_demo_command(Command& program) {
  const auto options = std::make_shared<demo::DemoOptions>();
  options->script = demo::kDefaultScript;
  const auto data = std::make_shared<std::string>();
  Command& command = add_command(
      program, "demo",
      "Run five local nodes with two simulated users, inject faults, and check that nothing is lost",
      "parley demo\n  parley demo --auto");
  command.options = {
      {.name = "--data",
       .value_name = "DIR",
       .help = "Keep the nodes' data in DIR (default: a temporary folder)",
       .parse = text_into(*data)},
      {.name = "--auto",
       .value_name = {},
       .help = "Inject the faults of --script automatically, then verify and quit",
       .parse = flag_into(options->is_auto)},
      {.name = "--script",
       .value_name = "KEYS",
       .help = fmt::format("The steps of --auto: l kill leader, k kill another, f freeze, c cut off, b bring "
                           "back, w wipe, a add, s restart all (default {})",
                           demo::kDefaultScript),
       .parse = text_into(options->script)},
      {.name = "--pause",
       .value_name = "SECONDS",
       .help = fmt::format("How long the cluster must be stable before the script's next key (default {})",
                           options->pause_s),
       .parse = number_into(options->pause_s, 0.1, 3'600)},
      {.name = "--rate",
       .value_name = "N",
       .help = fmt::format("Send N messages per second in total (default {})", options->rate_per_s),
       .parse = number_into(options->rate_per_s, 1, 2'000)},
      {.name = "--namespaces",
       .value_name = {},
       .help = "Run each node in its own network namespace, as if on separate machines (requires root)",
       .parse = flag_into(options->namespaces)}};
  set_handler(command, [options, data](CliContext& context) {
    options->data = *data;
    return run_demo(context, *options);
  });
}

}  // namespace parley::cli
