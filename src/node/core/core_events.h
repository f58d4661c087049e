// Defines the events that other threads send to the core loop. All of them pass through one queue, the
// CoreInbox, and are handled in order of arrival.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "chat/query/reader.h"
#include "node/api/admin_operation.h"
#include "node/apply/applier.h"
#include "node/peer/peer_message.h"
#include "node/peer/transport.h"
#include "node/requests/pending_requests.h"
#include "raft/core.h"

namespace parley::node {

struct PeerSaid {
  raft::Member from;
  std::vector<PeerMessage> messages;  // Messages that arrived together, in order.
  Place place;                        // One permit per message, which limits the number of queued messages.
};
struct HelloHeard {
  Hello hello;
  bool is_admitted = false;  // True if the peer passed admission and may send messages.
};
struct LinkUp {
  raft::Member peer;
};
struct LinkDown {
  raft::Member peer;
  LinkLoss why = LinkLoss::replaced;
};
// The peer `by` rejected this node's Hello.
struct Refused {
  base::NodeId by;
  std::string reason;
};
// The disk thread has synced all batches up to this number.
struct Persisted {
  std::uint64_t batch_number = 0;
};
struct Fetched {
  raft::FetchRequest request;
  std::vector<raft::Entry> entries;
};
// Writes that are committed, but that this node cannot apply and so has no results for. They must be retried.
struct GivenBack {
  std::vector<PendingWritePtr> writes;
  std::vector<RemoteWriter> remote;
};
// The applier has failed or recovered.
struct CannotApply {
  ApplyTrouble trouble;
};
struct StateCounted {
  chat::CountedState state;
};
// The node addresses that are recorded in the state, in response to CorePorts::read_announced_addresses().
struct NodesKnown {
  std::vector<chat::NodeAddresses> nodes;
};
// This node is about to stop, so it should hand over leadership.
struct PrepareStop {};

using CoreEvent =
    std::variant<PendingWritePtr, PendingRead, PendingCallPtr, PeerSaid, HelloHeard, LinkUp, LinkDown,
                 Refused, Persisted, Fetched, GivenBack, WriteResults, CannotApply, NodesKnown, PrepareStop,
                 StateCopied, PieceKept, StatePlaced, TakingFailed, PendingOrder, SpaceSeen, StateCounted>;

}  // namespace parley::node
