// Write to all, with state transfer. There is no leader. The server that receives a write applies it and
// forwards it to every other replica. A server that starts replaces its data with a snapshot from a live
// server, or keeps its data if it reaches none. docs/lab/designs.md specifies the design.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lab/chat/chat_store.h"
#include "lab/protocol/protocol.h"
#include "lab/protocol/rpc.h"

namespace parley::lab::write_to_all {

// An entry of the replica list.
struct ReplicaInfo {
  ServerId id;
  // The address at which the other servers reach this server. Empty if it is unknown, as in the simulator.
  std::string address;
};
PARLEY_LAB_JSON(ReplicaInfo, id, address)

// A client sends this message to check that a server is still running. The reply is another Heartbeat.
struct Heartbeat {
  static constexpr bool kIsPeriodic = true;
};
PARLEY_LAB_JSON(Heartbeat)

// A client sends this message to have a server execute a request. The reply is rpc::Result or Starting.
struct Execute {
  Request request;
};
PARLEY_LAB_JSON(Execute, request)

// Carries a write that the sending server has already applied. The reply is rpc::Ack.
struct Forward {
  Request request;
  std::int64_t message_id = 0;  // For a SendMessage, the id that the forwarding server gave the message.
};
PARLEY_LAB_JSON(Forward, request, message_id)

// Requests a copy of the receiver's state. A server sends this message when it joins or restarts. The reply
// is Snapshot or Starting.
struct TransferState {
  ReplicaInfo replica;
};
PARLEY_LAB_JSON(TransferState, replica)

struct Snapshot {
  ChatSnapshot chat;
  std::int64_t max_message_id = 0;
  std::vector<ReplicaInfo> replicas;
};
PARLEY_LAB_JSON(Snapshot, chat, max_message_id, replicas)

// The reply of a server that has not finished its own state transfer. The call had no effect.
struct Starting {
  std::int64_t max_message_id = 0;
};
PARLEY_LAB_JSON(Starting, max_message_id)

// When server A receives a TransferState from server B, A sends this message to the other replicas. Each of
// them adds B to its replica list, and replies with its own ReplicaInfo.
struct AddReplica {
  ReplicaInfo replica;
};
PARLEY_LAB_JSON(AddReplica, replica)

[[nodiscard]] std::unique_ptr<Replica> make_replica(const ReplicaContext& context);
[[nodiscard]] std::unique_ptr<Client> make_client(const ClientContext& context);

}  // namespace parley::lab::write_to_all
