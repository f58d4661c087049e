// The inviting machine's side of a join. invite_machine() reserves a node id unless one is given, creates a
// join token, and stores the shared settings, which the new machine fetches with that token. The function
// blocks, and is used only on the main thread.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "cli/setup/plan.h"

namespace parley::cli::setup {

struct MachineInvitation {
  JoinLine line;
  std::vector<Warning> warnings;
};

// Creates the join line for one new machine, as `parley cluster invite` prints it. The machine gets the id
// `node`, or a newly reserved id if `node` is none.
[[nodiscard]] base::Result<MachineInvitation> invite_machine(const std::string& settings_file,
                                                             base::NodeId node, const std::stop_token& stop);

}  // namespace parley::cli::setup
