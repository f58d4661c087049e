// The options of `parley setup`. Used only on the main thread.
#pragma once

#include <string>
#include <vector>

#include "cli/args/command.h"
#include "cli/setup/request.h"

namespace parley::cli {

struct SetupArgs {
  // Complete except for `join` and `restore`, which may need an answer from the operator.
  setup::Request request;
  std::vector<std::string> join_words;  // A wrapped line arrives as several words.
  setup::RestoreRequest restore;
  bool is_rehearsal = false;
  bool omits_qr_code = false;
};

// Returns the options, which store their values in `args`.
[[nodiscard]] std::vector<Option> setup_options(SetupArgs& args);

}  // namespace parley::cli
