// Progress is the leader's record of one peer's log, and the flow control for appends to that peer. Not
// thread-safe. It has the same three states as in etcd/raft:
//
//   probe      The leader does not know where the logs match. It sends one append at a time until the peer
//              accepts one.
//   replicate  The logs match. The leader pipelines appends, up to the limits of the in-flight window.
//   snapshot   The peer needs compacted entries. Instead of appends, the leader sends offers of a snapshot
//              (SnapshotOffer), until the peer acknowledges an index that the log still covers.
//
// Lost appends and offers are detected through the periodic heartbeats. If the peer responds to such a
// heartbeat while an append or offer that was sent before it is still unacknowledged, the leader repeats the
// probe or the offer. In the `replicate` state, the leader sends an empty append instead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "raft/config.h"
#include "raft/types.h"

namespace parley::raft {

enum class ProgressState : std::uint8_t { probe, replicate, snapshot };

// The appends that were sent to one peer and are not acknowledged yet.
class InflightWindow {
 public:
  void add(Index last, std::size_t size_bytes);
  // Removes the appends that end at or before the acknowledged index `match`.
  void free_up_to(Index match);
  void clear();
  [[nodiscard]] bool is_full(const FlowConfig& flow) const;
  [[nodiscard]] std::size_t count() const { return appends_.size(); }
  [[nodiscard]] std::size_t size_bytes() const { return size_bytes_; }
  bool operator==(const InflightWindow&) const = default;

 private:
  struct Append {
    Index last;
    std::size_t size_bytes = 0;
    bool operator==(const Append&) const = default;
  };
  std::deque<Append> appends_;
  std::size_t size_bytes_ = 0;
};

// Invariants: match < next, and the window is empty unless the state is `replicate`.
struct Progress {
  Member member;
  // True if the peer was removed from the configuration. It still gets appends until its removal is
  // committed.
  bool leaving = false;
  ProgressState state = ProgressState::probe;
  Index match;              // The peer has stored the leader's log up to this index.
  Index next;               // The first index of the next append.
  bool probe_sent = false;  // In the probe state: an append is in flight.
  // While an append or snapshot offer is unacknowledged, this is the number (`round`) of the first periodic
  // heartbeat that was sent after it. Zero if no such heartbeat has been sent, and reset to zero whenever
  // `match` advances. If the peer responds to this heartbeat or a later one before `match` advances, the
  // append or offer may have been lost, and the leader retries.
  std::uint64_t awaited_round = 0;
  // An empty append is due, to find out whether the earlier appends arrived or to carry the commit index.
  bool wants_empty_append = false;
  bool offered = false;  // In the snapshot state: an offer is in flight.
  // In the snapshot state: the index of the first snapshot that was offered to the peer. The peer may still
  // be fetching that snapshot, and will then need the log entries after this index.
  Index offered_point;
  InflightWindow window;
  // The highest commit index that the peer is assumed to have learned. A rejected append lowers it to at
  // most `match`, so that the commit index is sent again.
  Index sent_commit;
  std::uint64_t last_heard = 0;   // The tick of the peer's last response, or else of this record's creation.
  std::uint64_t acked_round = 0;  // The newest heartbeat round that the peer responded to.
  bool fetching = false;          // Entries for the peer are being read from disk.
  // The earliest tick at which entries for the peer may be read from disk again, after a read that returned
  // nothing.
  std::uint64_t fetch_not_before = 0;

  [[nodiscard]] bool may_send(const FlowConfig& flow) const;
  // Records that an append ending at index `last` was sent.
  void sent(Index last, std::size_t size_bytes);
  // Records that the peer has stored the log up to `index`. Returns true if `match` advanced.
  bool acknowledge(Index index);
  // Handles the rejection of an append with prev_index `rejected_prev`. `next_try` is the suggested first
  // index of the next probe. Returns false and leaves `next` unchanged if the rejection is stale.
  bool reject(Index rejected_prev, Index next_try);
  // Call this just before sending the periodic heartbeat with number `round`. It records whether an append or
  // snapshot offer is still unacknowledged, so that heartbeat_answered() can detect its loss.
  void heartbeat_leaves(std::uint64_t round);
  // Handles the response to the heartbeat with number `round`, which need not be the newest heartbeat. If
  // `awaited_round` is set and `round` has reached it, an append or offer may be lost, so this schedules a
  // retry.
  void heartbeat_answered(std::uint64_t round);
  void become_probe(Index from);
  void become_replicate();
  // `point` is the index of the snapshot that will be offered.
  void become_snapshot(Index point);
  bool operator==(const Progress&) const = default;
};

}  // namespace parley::raft
