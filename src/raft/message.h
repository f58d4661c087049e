// The messages that Raft cores exchange, as plain structs. The caller's transport encodes them. The structs
// do not identify the cluster, so the transport must verify, for each connection, the cluster id and the
// (node id, incarnation) pairs of both ends.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "raft/types.h"

namespace parley::raft {

// Asks whether the receiver would vote for the sender, without raising any node's term (Raft thesis 9.6).
struct PreVoteRequest {
  Term next_term;  // The term in which the sender would campaign.
  Index last_index;
  Term last_term;
  bool operator==(const PreVoteRequest&) const = default;
};
struct PreVoteResponse {
  Term next_term;  // Copied from the request.
  bool granted = false;
  bool operator==(const PreVoteResponse&) const = default;
};
struct VoteRequest {
  Index last_index;
  Term last_term;
  // True if the leader asked for this election. The receiver then considers the request even if its lease on
  // that leader still holds.
  bool leadership_transfer = false;
  bool operator==(const VoteRequest&) const = default;
};
struct VoteResponse {
  bool granted = false;
  bool operator==(const VoteResponse&) const = default;
};
// Raft's AppendEntries request. The receiver accepts it only if its log has an entry with `prev_index` and
// `prev_term`, or if it knows that `prev_index` is committed. A committed entry needs no comparison, because
// the leader is certain to have the same entry at that index.
struct AppendRequest {
  Index prev_index;
  Term prev_term;
  Index commit;
  std::vector<Entry> entries;
  bool operator==(const AppendRequest&) const = default;
};
// An acceptance is sent only after all entries up to `match_index` are stored. A rejection is sent at once.
struct AppendResponse {
  bool rejected = false;
  Index match_index;    // If accepted: the sender has stored the leader's log up to this index.
  Index rejected_prev;  // If rejected: the request's prev_index, which did not match.
  Index hint_index;     // If rejected: the leader should retry with a prev_index at or below this index.
  Term hint_term;       // If rejected: the term of the sender's entry at hint_index.
  bool operator==(const AppendResponse&) const = default;
};
// Asserts the sender's leadership and carries the commit index. The receiver responds without waiting for its
// disk. A quorum of responses to one `round` confirms leadership for reads (Raft thesis 6.4).
struct HeartbeatRequest {
  Index commit;  // Never above the index that the receiver has acknowledged.
  // Zero for a commit notice: a heartbeat that only delivers the commit index, and needs no response.
  std::uint64_t round = 0;
  bool operator==(const HeartbeatRequest&) const = default;
};
struct HeartbeatResponse {
  // The round of the request. Zero if the message only informs a stale leader of the sender's newer term.
  std::uint64_t round = 0;
  bool operator==(const HeartbeatResponse&) const = default;
};
// Sent by a follower to ask the leader for the index that must be applied before a linearizable read.
struct ReadIndexRequest {
  std::uint64_t read_id = 0;  // Chosen by the follower, and unique within its process run.
  bool operator==(const ReadIndexRequest&) const = default;
};
struct ReadIndexResponse {
  std::uint64_t read_id = 0;
  std::optional<Index> index;  // Empty if the sender cannot confirm the read. The read then fails.
  bool operator==(const ReadIndexResponse&) const = default;
};
// Sent by a leader that transfers leadership. If the receiver may campaign, it starts an election at once
// (Raft thesis 3.10).
struct TimeoutNow {
  bool by_order = false;  // True if an operator chose the receiver, which then leads regardless of priority.
  bool operator==(const TimeoutNow&) const = default;
};
// Sent by the leader if the follower needs entries that compaction has removed from the leader's log. The
// message carries only metadata. The core's caller must transfer the snapshot's data separately.
struct SnapshotOffer {
  CompactionPoint point;
  bool operator==(const SnapshotOffer&) const = default;
};

using MessageBody = std::variant<PreVoteRequest, PreVoteResponse, VoteRequest, VoteResponse, AppendRequest,
                                 AppendResponse, HeartbeatRequest, HeartbeatResponse, ReadIndexRequest,
                                 ReadIndexResponse, TimeoutNow, SnapshotOffer>;

struct Message {
  Member from;
  Member to;
  Term term;  // The sender's term when it created the message.
  MessageBody body;
  bool operator==(const Message&) const = default;
};

}  // namespace parley::raft
