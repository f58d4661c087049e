// `parley demo` runs five local nodes and two simulated users who exchange messages. Meanwhile either a
// script or the person at the keyboard injects faults. At the end the demo verifies that no message was lost
// or duplicated.
//
// Data flows in one direction:
// 1. A key press or a step of the script selects an action, which ActionRunner applies to the LocalCluster.
// 2. Workload's threads record writes in WriteHistory and AckTimes, and StatusPoller's threads collect the
//    nodes' statuses.
// 3. Ten times a second, the main thread combines all of this into a Dashboard, lays it out and draws it.
#pragma once

#include <filesystem>
#include <string>

#include "cli/process/exit_code.h"

namespace parley::demo {

struct DemoOptions {
  std::filesystem::path program;  // The path of parleyd.
  std::filesystem::path data;     // If empty, a temporary folder is used.
  bool is_auto = false;
  std::string script;  // The keys that --auto presses.
  // The script takes its next action once the cluster has been stable for this long. If the cluster does not
  // become stable, the script continues after a timeout (see auto_script.h).
  double pause_s = 4;
  double rate_per_s = 100;
  bool namespaces = false;
  bool json = false;  // Print only the final counts, as one JSON object. Implies `is_auto`.
};

// Returns `done` if all checks pass, and `refused` if a check fails or a node exited unexpectedly. Returns
// `unavailable` if the nodes could not be started or the messages could not be verified. Returns `usage` if
// an option is invalid or the demo cannot run on this machine.
[[nodiscard]] cli::ExitCode run_demo(const DemoOptions& options);

}  // namespace parley::demo
