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

// Queries the status of the nodes in parallel, on one thread each. `first` is a status that the caller
// already has from one node. The queries go to all addresses in `options.servers`, and to the client
// addresses of the other nodes that `first` lists. Each query waits at most `max_wait`, and with TLS a failed
// query is repeated once. Returns `first` together with the responses. Responses from another cluster are
// ignored.
[[nodiscard]] StatusByNode query_all_nodes(const v1::GetStatusResponse& first,
                                           const client::ClientOptions& options,
                                           std::chrono::milliseconds max_wait, const std::stop_token& stop);

// Returns the lines of the cluster status table. `first` is the response of the node that was queried first.
// The table has a row for every node that is listed in `first` or has an entry in `statuses`. If
// `were_all_queried`, a node without an entry did not respond, and its row is based on the leader's status.
// Otherwise its row is based on `first`.
[[nodiscard]] std::vector<std::string> format_status_table(const v1::GetStatusResponse& first,
                                                           const StatusByNode& statuses,
                                                           bool were_all_queried);

}  // namespace parley::cli
