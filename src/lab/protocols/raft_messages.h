// Converts the messages of raft::Core to and from the lab's messages. Message::type is the name of the body's
// struct in raft/message.h.
#pragma once

#include "lab/protocol/protocol.h"
#include "raft/core.h"

namespace parley::lab::raft_adapter {

// A server never loses its database in the lab, so every member has the incarnation 1.
[[nodiscard]] inline raft::Member member_of(ServerId server) {
  return {.id = raft::NodeId(server.value()), .incarnation = raft::Incarnation(1)};
}
[[nodiscard]] inline ServerId server_of(const raft::Member& member) { return ServerId(member.id.value()); }

[[nodiscard]] Message encode_peer_message(const raft::Message& message);

// Converts a lab message to a Raft message. Throws MalformedInput if the message is malformed, does not come
// from another member, or contradicts the leader or the committed entries that `receiver` knows. The core
// ends the process when a message contradicts Raft's invariants, and a stray message on a TCP port must not
// have that effect.
[[nodiscard]] raft::Message decode_peer_message(const Message& message, const raft::Core& receiver);

}  // namespace parley::lab::raft_adapter
