// Turns the results of `parley cluster verify` into tables with one row per node, and into an exit code.
#pragma once

#include <string>
#include <vector>

#include "cli/process/exit_code.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

[[nodiscard]] std::vector<std::string> format_verify_table(const v1::VerifyNodesResponse& response);
// Returns no lines if the response lists no nodes, as in a cluster without files.
[[nodiscard]] std::vector<std::string> format_verify_table(const v1::VerifyFilesResponse& response);
// Returns:
// - `refused` if any reported state hash differs;
// - `unavailable` if no node has reported a hash;
// - `unavailable` if only one node has reported a hash, and another node is still computing its hash;
// - `done` otherwise.
[[nodiscard]] ExitCode exit_code_of(const v1::VerifyNodesResponse& response);

}  // namespace parley::cli
