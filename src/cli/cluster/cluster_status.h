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
// addresses of the other nodes in that status. Each query waits at most `max_wait`. With TLS, a failed query
// is repeated once with the host name of `options.servers.front()`, because all nodes may share a certificate
// for that name. The result contains the responses and also `first`. Responses from another cluster are
// ignored.
[[nodiscard]] StatusByNode query_all_nodes(const v1::GetStatusResponse& first,
                                           const client::ClientOptions& options,
                                           std::chrono::milliseconds max_wait, const std::stop_token& stop);

// Returns the lines of the cluster status table. `first` is the response of the node that was queried first.
// The table has a row for every node that is listed in `first` or has an entry in `statuses`. The row of a
// node without an entry depends on `were_all_queried`:
// - If it is true, the node did not respond, and the row is based on the leader's status.
// - If it is false, the row is based on `first`.
[[nodiscard]] std::vector<std::string> format_status_table(const v1::GetStatusResponse& first,
                                                           const StatusByNode& statuses,
                                                           bool were_all_queried);

}  // namespace parley::cli
