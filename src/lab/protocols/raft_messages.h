// Converts the messages of raft::Core to and from the lab's messages. The `type` of a lab message is the name
// of the struct that forms the Raft message's body, such as "AppendRequest" (see raft/message.h).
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

// Converts a lab message to a Raft message. Throws MalformedInput if the message is malformed, or does not
// come from another member. Also throws if the message contradicts what `receiver` knows: a second server
// claims to lead the current term, or an entry differs from a committed entry. These checks are needed
// because the core ends the process when a message contradicts Raft's invariants, and a stray message on a
// TCP port must not have that effect.
[[nodiscard]] raft::Message decode_peer_message(const Message& message, const raft::Core& receiver);

}  // namespace parley::lab::raft_adapter
