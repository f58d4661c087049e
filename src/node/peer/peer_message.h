// Defines all messages that nodes send to each other, as plain structs. peer_codec.h converts them to and
// from bytes.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/payload.h"
#include "blobs/message.h"
#include "chat/model/command_result.h"
#include "chat/state_machine.h"
#include "node/api/api_call.h"
#include "node/api/direct_channel.h"
#include "node/api/disk_space_level.h"
#include "node/api/typing_notice.h"
#include "raft/message.h"
#include "raft/policy/durable_positions.h"
#include "raft/types.h"

namespace parley::node {

// One item of the `--cluster` list.
struct ListedNode {
  base::NodeId id;
  std::string peer_address;  // HOST:PORT
  bool operator==(const ListedNode&) const = default;
};

// The version of the peer protocol. Version 1 added JoinRequest, RemovalMessage, SnapshotRequest,
// SnapshotPiece and PeerGossip. Check a peer's version before sending it one of these, because a node closes
// the connection when it receives a message that it does not know.
inline constexpr std::uint32_t kPeerProtocol = 1;

// Identifies the sender. A Hello is the first message in each direction of every connection. A node sends it
// again on open connections when `cluster_id` changes, which happens at most once: the id is none until the
// node has stored log entry 1 or a snapshot.
struct Hello {
  base::ClusterId cluster_id;
  raft::Member self;
  std::string peer_address;  // The sender's address. Peers try it in addition to the addresses they know.
  std::vector<ListedNode> cluster_list;  // The sender's `--cluster` list, sorted by id. May be empty.
  std::uint64_t process_run_id = 0;      // Random for each process run. Zero if not reported.
  // The number of the newest command type that the sender supports (chat::kNewestCommand). Zero from old
  // releases.
  std::uint32_t newest_command = 0;
  std::uint32_t peer_protocol = 0;  // The sender's kPeerProtocol.
  std::uint32_t priority = 0;  // The sender's priority for becoming the leader (ReplicaOptions::priority).
  bool operator==(const Hello&) const = default;

  [[nodiscard]] bool has_cluster_id() const { return !cluster_id.is_none(); }
};

// Identifies the member at the other end of a connection, and its process run (zero if not reported).
struct PeerIdentity {
  raft::Member member;
  std::uint64_t process_run_id = 0;
  bool operator==(const PeerIdentity&) const = default;
};

// A Raft message with extra information attached. A heartbeat response carries the follower's wall clock and
// free-space level. A heartbeat request carries two values that the leader computes: the median of the
// voters' wall clocks (see ClusterClock), and the free-space level that a majority of the voters reaches (see
// DiskQuota).
struct RaftMessage {
  raft::Message message;
  std::int64_t wall_unix_ms = 0;  // Zero except in heartbeats and their responses.
  // The members' durable and committed positions, as far as the sender knows them (see RollbackDetector).
  // Only vote messages and some heartbeat requests carry them.
  std::vector<raft::DurablePosition> durable_positions{};
  bool is_ineligible = false;  // In a heartbeat response: the sender is not eligible to lead.
  SpaceLevel space_level = SpaceLevel::ample;
  bool operator==(const RaftMessage&) const = default;
};

// Carries log entry 1. That entry names the cluster's first nodes. A node that has the entry sends this
// message to each named node that still lacks the entry (rule 1).
struct BootstrapOffer {
  raft::BootstrapRecord record;
  bool operator==(const BootstrapOffer&) const = default;
};

// A write that a follower forwards to the leader. After a change of leader, the follower sends the same
// command bytes again (rule 6).
struct ForwardWrite {
  // The reply repeats this id, so that the sender can tell which request it answers. The id is unique within
  // the sender's process run. Resending to the same leader after a timeout keeps the id. Any other retry of
  // the write gets a new id.
  std::uint64_t forward_id = 0;
  // The time that is left for the write. The leader ignores it, because the follower enforces the deadline.
  std::uint32_t deadline_ms = 0;
  base::Payload command;
  bool operator==(const ForwardWrite&) const = default;
};

// Explains why a ForwardWrite has no result. In both cases the follower retries at the current leader.
enum class ForwardFailure : std::uint8_t {
  not_proposed = 1,  // The receiver is not the leader or is handing over. This attempt had no effect.
  lost = 2,          // The receiver proposed the write but has no result. It may still take effect.
};
struct ForwardReply {
  std::uint64_t forward_id = 0;
  std::variant<ForwardFailure, chat::CommandResult, base::Error> answer = ForwardFailure::not_proposed;
  bool operator==(const ForwardReply&) const = default;
};

// An API call that a node forwards to the leader, because the node's state is unusable (rule 16) or the call
// is an admin operation. The receiver never forwards it again.
struct ForwardCall {
  std::uint64_t forward_id = 0;  // Works like ForwardWrite::forward_id, but has its own counter.
  // How long the leader has for the call, counted from when it receives this message.
  std::uint32_t deadline_ms = 0;
  ApiCall call;
  bool operator==(const ForwardCall&) const = default;
};

// Explains why a ForwardCall has no response. The node that forwarded the call retries at the current leader,
// unless the call is not idempotent and may have taken effect.
enum class CallFailure : std::uint8_t {
  not_served = 1,  // The receiver is not the leader or cannot serve now. This attempt had no effect.
  lost = 2,        // The receiver could not finish the call, and the call's write may have reached a log.
};
struct CallReply {
  std::uint64_t forward_id = 0;
  std::variant<CallFailure, base::Payload, base::Error> answer = CallFailure::not_served;
  bool operator==(const CallReply&) const = default;
};

// Requests one piece of a snapshot (rule 8). The other node does not reply until it has a snapshot ready, so
// the requester repeats the request.
struct SnapshotRequest {
  std::uint64_t snapshot_id = 0;  // The snapshot that is being received, or zero if there is none yet.
  raft::Index min_index;          // The snapshot must include all entries up to this index.
  // The start of the requested piece. If the complete snapshot turns out to be unusable, the requester asks
  // for a new snapshot by setting this offset to the old snapshot's size.
  std::uint64_t offset_bytes = 0;
  bool operator==(const SnapshotRequest&) const = default;
};
// The maximum size of a snapshot piece. It is small, so that a heartbeat that is queued behind a piece is not
// delayed for long.
inline constexpr std::size_t kSnapshotPieceBytes = 128UL * 1024;
struct SnapshotPiece {
  std::uint64_t snapshot_id = 0;
  raft::CompactionPoint point;   // The log position of the snapshot. The file name is not transmitted.
  std::uint64_t size_bytes = 0;  // The size of the whole snapshot.
  std::uint64_t offset_bytes = 0;
  std::uint32_t checksum = 0;  // The CRC-32C of `data`.
  base::Payload data;
  bool operator==(const SnapshotPiece&) const = default;
};

// A follower sends this to the leader to pass on the Hello of a node that has no data and wants to join, or
// of a member whose address is not in the log yet. It is sent only to peers whose Hello::peer_protocol
// supports it.
struct JoinRequest {
  Hello hello;
  bool operator==(const JoinRequest&) const = default;
};

// Settles whether a node is still a member, and whether it may rejoin. The message is used in three
// exchanges:
//
// 1. A node was removed while it was offline. The leader sends `commit_query`, and the node answers with its
//    last committed entry in a `commit_report`. The leader replies `removed` only if its own log has that
//    entry or is compacted beyond it. A leader that lacks the entry may have been restored from a copy that
//    was made before the node joined, in which case the node was never removed.
//
// 2. A node was about to join when the leader failed, so no committed configuration includes it. The node
//    answers the query with `never_a_member`, and the leader adds it again, unless the leader knows that the
//    node was removed.
//
// 3. A member's log has lost entries that the member had acknowledged. The member sends `log_rolled_back`
//    repeatedly. The leader demotes the member to a learner. Once that change is committed, a majority of the
//    remaining voters has all earlier entries. The member's log is then no longer needed, so the leader
//    replies `wipe_and_rejoin` (rule 14).
struct RemovalMessage {
  enum class Kind : std::uint8_t {
    commit_query = 1,
    commit_report,
    removed,
    never_a_member,
    log_rolled_back,
    wipe_and_rejoin
  };
  Kind kind = Kind::commit_query;
  // The index of the last committed entry of the node whose membership is being decided. Set only in
  // `commit_report`, `never_a_member` and `removed`.
  raft::Index commit_index;
  raft::Term term;  // The term of the entry at `commit_index`.
  bool operator==(const RemovalMessage&) const = default;
};

// Shares what the sender knows about other members. A node sends `durable_positions` (rule 14) on each new
// link. Followers also send each other `addresses` periodically, and the receiver takes that message as a
// sign that the sender is alive.
struct PeerGossip {
  std::vector<raft::DurablePosition> durable_positions;
  std::vector<ListedNode> addresses{};  // The members that the sender is connected to.
  bool operator==(const PeerGossip&) const = default;
};

// Reports the sender's state hash at a chat::CompareStates entry (rule 13). It is sent only to peers that
// support that command.
struct StateReport {
  chat::RecomputedHash state;
  bool wants_reply = false;  // Asks the receiver for its own report for the same entry, if it has one.
  bool operator==(const StateReport&) const = default;
};

// Lists the accounts that have an open watch at the sender, sorted by id. It is sent only to peers whose
// release supports rooms.
struct Presence {
  std::vector<chat::AccountId> accounts;
  bool operator==(const Presence&) const = default;
};

using PeerMessage =
    std::variant<Hello, RaftMessage, BootstrapOffer, ForwardWrite, ForwardReply, ForwardCall, CallReply,
                 SnapshotRequest, SnapshotPiece, JoinRequest, RemovalMessage, PeerGossip, StateReport,
                 Presence, blobs::Message, TypingNotice, DirectMessage>;

}  // namespace parley::node
