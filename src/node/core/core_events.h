// Defines the events that the rest of the node sends to the core loop. All of them pass through one queue,
// the CoreInbox, and are handled in order of arrival.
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

struct PeerMessagesReceived {
  raft::Member from;
  std::vector<PeerMessage> messages;  // Messages that arrived together, in order.
  // Holds one permit for each message. The permits limit how many peer messages can be queued.
  Permit permit;
};
struct HelloReceived {
  Hello hello;
  bool is_admitted = false;  // True if the peer passed admission and may send messages.
};
struct LinkUp {
  raft::Member peer;
};
struct LinkDown {
  raft::Member peer;
  LinkLoss cause = LinkLoss::closed_locally;
};
// The peer `by` rejected this node's Hello. `by` is none if the peer was dialled by address only.
struct HelloRefused {
  base::NodeId by;
  std::string reason;
};
// The disk thread has synced all batches up to this number.
struct BatchPersisted {
  std::uint64_t batch_number = 0;
};
struct EntriesFetched {
  raft::FetchRequest request;
  std::vector<raft::Entry> entries;
};
// Writes that are committed, but whose entries this node has not applied: either applying failed, or a
// snapshot replaced the entries. The clients still wait for the results. The writes are therefore returned to
// the core loop, which arranges a retry of each write to obtain its result.
struct ReturnedWrites {
  std::vector<PendingWritePtr> writes;
  std::vector<RemoteWriter> remote;
};
// The applier has failed, has recovered, or has found damage in the state.
struct ApplyHealthChanged {
  ApplyHealth health;
};
struct StateHashComputed {
  chat::RecomputedHash state;
};
// The response to CorePorts::read_announced_addresses(). It holds the node addresses that are recorded in the
// state.
struct AnnouncedAddressesRead {
  std::vector<chat::NodeAddresses> nodes;
};
// This node is about to stop, so it should hand over leadership.
struct PrepareStop {};

using CoreEvent =
    std::variant<PendingWritePtr, PendingRead, PendingCallPtr, PeerMessagesReceived, HelloReceived, LinkUp,
                 LinkDown, HelloRefused, BatchPersisted, EntriesFetched, ReturnedWrites, WriteResults,
                 ApplyHealthChanged, AnnouncedAddressesRead, PrepareStop, StateCopied, SnapshotReadFailed,
                 SnapshotPieceWritten, SnapshotFinalized, SnapshotReceiveFailed, PendingAdminOperation,
                 SpaceReport, StateHashComputed>;

}  // namespace parley::node
