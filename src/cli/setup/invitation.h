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

// If `node` is set, the new machine gets that id instead of a new one.
[[nodiscard]] base::Result<Invitation> invite_machine(const std::string& settings_file, base::NodeId node,
                                                      const std::stop_token& stop);

}  // namespace parley::cli::setup
