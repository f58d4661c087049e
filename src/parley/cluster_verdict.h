// What `parley cluster verify` says: for people a line for each node, for scripts an exit code.
// Owned by: nobody. Any thread.
#pragma once

#include <string>
#include <vector>

#include "parley/exit_code.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

[[nodiscard]] std::vector<std::string> verdict_table(const v1::VerifyNodesResponse& answer);
// None where there are no files.
[[nodiscard]] std::vector<std::string> verdict_table(const v1::VerifyFilesResponse& answer);
// done: all that have told have the same; refused: one has not; unavailable: nobody has told yet.
[[nodiscard]] ExitCode exit_code_of(const v1::VerifyNodesResponse& answer);

}  // namespace parley::cli
