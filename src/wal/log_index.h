// LogIndex is the in-memory summary of the log: the term and vote, the compaction point, the members' durable
// positions, the term of each entry, and where the entries are on disk. Recovery and Log::append() update it
// through the same methods. Not thread-safe: the Log's mutex guards it.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "raft/types.h"
#include "wal/log.h"
#include "wal/record_format.h"

namespace parley::wal {

// A range [offset_bytes, end_bytes) of a segment that contains the entries `first` to `last`, in order.
// Records of other types may lie between the entries.
struct Extent {
  raft::Index first;
  raft::Index last;
  std::uint64_t segment = 0;
  std::uint64_t offset_bytes = 0;
  std::uint64_t end_bytes = 0;
};

// An entry's index and term, and the range [offset_bytes, end_bytes) of its record in a segment.
struct EntryLocation {
  raft::Index index;
  raft::Term term;
  std::uint64_t segment = 0;
  std::uint64_t offset_bytes = 0;
  std::uint64_t end_bytes = 0;
};

class LogIndex {
 public:
  // The methods that return an UpdateResult must be called in the order of the records. If a record cannot
  // follow the earlier ones, they return the reason and leave the index unchanged.
  using UpdateResult = std::expected<void, std::string>;
  // If `is_oldest` is set, no earlier segment exists, and the index is initialized from `start`. Otherwise
  // `start` must match the current contents of the index.
  UpdateResult start_segment(const SegmentStart& start, bool is_oldest);
  UpdateResult set_hard_state(const raft::HardState& hard_state);
  UpdateResult add_entry(const EntryLocation& entry);
  UpdateResult compact(const Compaction& compaction);
  void set_peer_positions(std::vector<PeerPosition> peers) { peer_positions_ = std::move(peers); }

  [[nodiscard]] const raft::HardState& hard_state() const { return hard_state_; }
  [[nodiscard]] const raft::CompactionPoint& compaction() const { return compaction_; }
  [[nodiscard]] const std::vector<PeerPosition>& peer_positions() const { return peer_positions_; }
  [[nodiscard]] const std::vector<raft::TermRun>& terms() const { return terms_; }
  [[nodiscard]] raft::Index last() const { return last_; }
  [[nodiscard]] raft::Term last_term() const { return last_term_; }
  // Returns the term at `index`, or nullopt if `index` is before the compaction point or after the last
  // entry. The result can also be nullopt if the entry's segment was deleted before recovery, so that
  // recovery never read the entry.
  [[nodiscard]] std::optional<raft::Term> term_at(raft::Index index) const;
  [[nodiscard]] SegmentStart segment_start() const;

  // Detects a gap at the start of the log. Returns the index after the compaction point if the log should
  // have that entry but no segment holds it, and nullopt otherwise.
  [[nodiscard]] std::optional<raft::Index> first_missing_entry() const;
  // Returns the number of the oldest segment that holds an uncompacted entry, or nullopt if there is none.
  [[nodiscard]] std::optional<std::uint64_t> oldest_segment() const;
  // Returns the last uncompacted entry that is in a segment with a number below `segment`, or none if there
  // is no such entry.
  [[nodiscard]] raft::Index last_before(std::uint64_t segment) const;
  // Returns the extent that contains the entry `first`, and the extents that follow it. Stops adding extents
  // once their total size, not counting the first extent, has reached `max_size_bytes`. Returns nothing if
  // `first` is compacted or beyond the end of the log.
  [[nodiscard]] std::vector<Extent> locate(raft::Index first, std::size_t max_size_bytes) const;

 private:
  void drop_from(raft::Index index);

  raft::HardState hard_state_;
  raft::CompactionPoint compaction_;
  std::vector<PeerPosition> peer_positions_;
  raft::Index last_;
  raft::Term last_term_;
  std::vector<raft::TermRun> terms_;  // The terms of the entries after the compaction point.
  std::deque<Extent> extents_;        // Sorted by index, and therefore also by segment and offset.
};

}  // namespace parley::wal
