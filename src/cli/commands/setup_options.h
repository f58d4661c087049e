// The options of `parley setup`. Used only on the main thread.
#pragma once

#include <string>
#include <vector>

#include "cli/args/command.h"
#include "cli/setup/request.h"

namespace parley::cli {

struct SetupArgs {
  // The options are parsed directly into this request, except for `request.join` and `request.restore`. The
  // command fills in those two later, from the fields below and from the operator's answers to its questions.
  setup::Request request;
  // The value of --join. It is a list, because the value may have been split across lines in the text from
  // which the operator copied it. Such a value arrives as several words.
  std::vector<std::string> join_words;
  setup::RestoreRequest restore;
  bool is_rehearsal = false;
  bool omits_qr_code = false;
};

// Returns the options, which store their values in `args`.
[[nodiscard]] std::vector<Option> setup_options(SetupArgs& args);

}  // namespace parley::cli
