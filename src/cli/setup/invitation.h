// The inviting side of a join: it reserves a node id, and creates a join token that carries this machine's
// shared settings. The call blocks. Used only on the main thread.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "cli/setup/plan.h"

namespace parley::cli::setup {

struct Invitation {
  JoinLine line;
  std::vector<Warning> warnings;
};

// Creates the join line for one new machine, as `parley cluster invite` prints it. The machine gets the id
// `node`, or a newly reserved id if `node` is none.
[[nodiscard]] base::Result<Invitation> invite_machine(const std::string& settings_file, base::NodeId node,
                                                      const std::stop_token& stop);

}  // namespace parley::cli::setup
