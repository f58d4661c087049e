// Collects the status of every reachable node and formats the table of `parley cluster status`.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "client/client.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

// The status that each node reported about itself, by node id.
using StatusByNode = std::map<std::uint32_t, v1::GetStatusResponse>;

// Queries all addresses in `options.servers` and all client addresses listed in `first`, in parallel on one
// thread each. Returns `first` together with the responses that arrive within `max_wait`. Responses from
// another cluster are ignored.
[[nodiscard]] StatusByNode query_all_nodes(const v1::GetStatusResponse& first,
                                           const client::ClientOptions& options,
                                           std::chrono::milliseconds max_wait, const std::stop_token& stop);

// Returns a table with a row for every node that is listed in `first` or has an entry in `statuses`. A node
// without an entry is described from the leader's status if `were_all_queried`, and otherwise from `first`.
[[nodiscard]] std::vector<std::string> format_status_table(const v1::GetStatusResponse& first,
                                                           const StatusByNode& statuses,
                                                           bool were_all_queried);

}  // namespace parley::cli
