// PeerMessage: everything that nodes say to each other. Plain structs; peer_codec.h makes frames of bytes of
// them. Owned by: nobody, values. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/payload.h"
#include "blobs/message.h"
#include "chat/result.h"
#include "chat/state_machine.h"
#include "node/api_call.h"
#include "node/space.h"
#include "raft/message.h"
#include "raft/stored_places.h"
#include "raft/types.h"

namespace parley::node {

// One item of the `--cluster` list.
struct ListedNode {
  base::NodeId id;
  std::string peer_address;  // HOST:PORT
  bool operator==(const ListedNode&) const = default;
};

// 1: JoinRequest, Removal, SnapshotRequest, SnapshotPiece, PeersStored. A message that the other end does not
// know would end the connection.
inline constexpr std::uint32_t kPeerProtocol = 1;

// Who speaks: the first message in each direction of every connection. Sent again when it changes, which it
// does once in a node's life: `cluster_id` goes from none (no entry 1 in the log: no state) to the cluster's.
struct Hello {
  base::ClusterId cluster_id;
  raft::Member self;
  std::string peer_address;  // where the sender can be reached; tried beside the addresses that are known
  std::vector<ListedNode> founders;  // the sender's `--cluster` list, sorted by id; empty: it was given none
  std::uint64_t process = 0;         // random at each start of the sender's process; 0: it does not say
  std::uint32_t newest_command = 0;  // chat::kNewestCommand of the sender; 0: a release that did not say it
  std::uint32_t peer_protocol = 0;   // kPeerProtocol of the sender: which messages it knows
  std::uint32_t priority = 0;        // ReplicaOptions::priority
  bool operator==(const Hello&) const = default;

  [[nodiscard]] bool has_state() const { return !cluster_id.is_none(); }
};

// Who is at the other end of a connection: a member, and which of its processes (0: it does not say).
struct Speaker {
  raft::Member member;
  std::uint64_t process = 0;
  bool operator==(const Speaker&) const = default;
};

// Carries the wall clock of the sender with a HeartbeatResponse (0 otherwise): a leader stamps commands with
// the median of its last quorum round. Heartbeats and their answers tell of room on disks, too (SpaceKeeper).
struct RaftMessage {
  raft::Message message;
  std::int64_t wall_unix_ms = 0;
  std::vector<raft::StoredPlace> stored{};  // what the sender knows of members (rule 14)
  bool is_unfit = false;                    // with a HeartbeatResponse: the sender could not lead now
  Space room = Space::plenty;
  bool operator==(const RaftMessage&) const = default;
};

// Entry 1, from whoever holds it, to a node that it names and that has no state (rule 1).
struct FoundingOffer {
  raft::Founding founding;
  bool operator==(const FoundingOffer&) const = default;
};

// A write that a node takes to the leader. The same bytes are sent again after a change of leader (rule 6).
struct ForwardWrite {
  std::uint64_t forward_id =
      0;  // of the sender's present life; never used twice, not even for the same write
  std::uint32_t deadline_ms = 0;  // from receipt
  base::Payload command;
  bool operator==(const ForwardWrite&) const = default;
};

// Why the receiver of a ForwardWrite has no result. Both say: ask the present leader.
enum class ForwardFailure : std::uint8_t {
  not_proposed = 1,  // not the leader, or handing over: nothing happened
  lost = 2,          // was in the log of a leader that lost its term: it may still be committed
};
struct ForwardReply {
  std::uint64_t forward_id = 0;
  std::variant<ForwardFailure, chat::CommandResult, base::Error> answer = ForwardFailure::not_proposed;
  bool operator==(const ForwardReply&) const = default;
};

// A call of the API that a node whose state cannot be used takes to the leader (rule 16). The receiver
// answers it itself or not at all: it goes no further.
struct ForwardCall {
  std::uint64_t forward_id = 0;   // as that of ForwardWrite, counted apart
  std::uint32_t deadline_ms = 0;  // from receipt
  ApiCall call;
  bool operator==(const ForwardCall&) const = default;
};

// Why the receiver of a ForwardCall has no answer. Both say: ask the present leader.
enum class CallFailure : std::uint8_t {
  not_served = 1,  // not the leader, or its state cannot be used either: nothing happened
  lost = 2,        // the same, but a write of the call may have reached a log before
};
struct CallReply {
  std::uint64_t forward_id = 0;
  std::variant<CallFailure, base::Payload, base::Error> answer = CallFailure::not_served;
  bool operator==(const CallReply&) const = default;
};

// A node that needs another's state asks for a piece of it (rule 8). While there is none to be had it is not
// answered, and asks again.
struct SnapshotRequest {
  std::uint64_t snapshot_id = 0;   // of the one whose pieces it has; 0: of none
  raft::Index least;               // what the state must have applied
  std::uint64_t offset_bytes = 0;  // its end: all of it came, and is of no use; another is wanted
  bool operator==(const SnapshotRequest&) const = default;
};
inline constexpr std::size_t kSnapshotPieceBytes = 128UL * 1024;  // small beside what a heartbeat may wait
struct SnapshotPiece {
  std::uint64_t snapshot_id = 0;
  raft::CompactionPoint point;   // what it is the state of; without the name of a file
  std::uint64_t size_bytes = 0;  // of the whole
  std::uint64_t offset_bytes = 0;
  std::uint32_t checksum = 0;  // CRC-32C of the data
  base::Payload data;
  bool operator==(const SnapshotPiece&) const = default;
};

// A node without state has said this to one that does not lead, which tells who does. Only to who knows it
// (Hello::peer_protocol).
struct JoinRequest {
  Hello of;
  bool operator==(const JoinRequest&) const = default;
};

// A node that has the cluster's state, and is no member any more, learns that it was removed while it was
// away. The leader asks what it has; it names its last committed entry; only a leader that has this entry,
// too, and so all that came after it, can be sure. One that was restored from an old copy cannot.
// Who was never a member, as far as is committed, was about to join when a leader was lost: it is taken in
// anew.
// A member whose log has lost what it had acknowledged says so again and again; once it votes no more, and a
// majority has all without it, it is told to begin anew (rule 14).
struct Removal {
  enum class Word : std::uint8_t {
    what_have_you = 1,
    i_have,
    you_were_removed,
    i_was_never_in,
    i_have_lost_some,
    begin_anew
  };
  Word word = Word::what_have_you;
  raft::Index last;  // committed
  raft::Term term;   // of that entry
  bool operator==(const Removal&) const = default;
};

// What the sender knows about other members. A node sends `places` (rule 14) on each new link. Nodes that do
// not lead also send each other `addresses` periodically, which doubles as their sign of life.
struct PeersStored {
  std::vector<raft::StoredPlace> places;
  std::vector<ListedNode> addresses{};  // of the members that the sender is connected to
  bool operator==(const PeersStored&) const = default;
};

// What the sender has as of an entry at which all compare (rule 13). Only to who knows chat::CompareStates.
struct StateReport {
  chat::CountedState state;
  bool asks = false;  // for the receiver's, if it has one of the same entry
  bool operator==(const StateReport&) const = default;
};

// Who has a watch at the sender, by id. Only to who knows rooms.
struct Presence {
  std::vector<chat::AccountId> accounts;
  bool operator==(const Presence&) const = default;
};

using PeerMessage = std::variant<Hello, RaftMessage, FoundingOffer, ForwardWrite, ForwardReply, ForwardCall,
                                 CallReply, SnapshotRequest, SnapshotPiece, JoinRequest, Removal, PeersStored,
                                 StateReport, Presence, blobs::Message>;

}  // namespace parley::node
