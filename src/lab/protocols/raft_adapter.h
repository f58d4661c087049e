// Runs Parley's raft::Core as one of the lab's protocols. The client sends each request to the leader. The
// leader answers a write once it is committed, and a read once a majority has confirmed its leadership
// (ReadIndex). The membership is fixed, and the log is never compacted.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "lab/protocol/protocol.h"
#include "lab/protocol/rpc.h"

namespace parley::lab::raft_adapter {

// A client's request to a server. The reply is rpc::Result or NotLeader. For a write, this struct is also the
// command in the log. `client` and `sequence` identify the request, so that a retry does not execute it
// twice.
struct Execute {
  std::string client;
  std::int64_t sequence = 0;
  Request request;
};
PARLEY_LAB_JSON(Execute, client, sequence, request)

// The reply of a server that does not lead. A write may have entered the log before the server lost its
// leadership. The client should therefore retry with the same `sequence`, so that the write is not executed
// twice.
struct NotLeader {
  std::optional<ServerId> leader;
};
PARLEY_LAB_JSON(NotLeader, leader)

[[nodiscard]] std::unique_ptr<Replica> make_replica(const ReplicaContext& context);
[[nodiscard]] std::unique_ptr<Client> make_client(const ClientContext& context);

}  // namespace parley::lab::raft_adapter
