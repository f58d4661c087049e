#include "wal/log_index.h"

#include <algorithm>
#include <iterator>

namespace parley::wal {
namespace {

// The size at which an extent is full, so that the next entry starts a new one. Reading an entry means
// reading its extent from the beginning. Smaller extents therefore waste less reading, whereas larger ones
// need less memory for this index.
constexpr std::uint64_t kExtentBytes = 64 * 1024;

std::unexpected<std::string> invalid(const char* reason) { return std::unexpected(std::string(reason)); }

}  // namespace

LogIndex::UpdateResult LogIndex::start_segment(const SegmentStart& start, bool is_oldest) {
  if (!is_oldest) {
    if (start != segment_start()) {
      return invalid("the segment does not begin where the previous one ended");
    }
    return {};
  }
  hard_state_ = start.hard_state;
  compaction_ = start.compaction;
  peer_positions_ = start.peer_positions;
  last_ = start.last;
  last_term_ = start.last_term;
  return {};
}

LogIndex::UpdateResult LogIndex::set_hard_state(const raft::HardState& hard_state) {
  if (hard_state.term < hard_state_.term) {
    return invalid("the stored term decreases");
  }
  hard_state_ = hard_state;
  return {};
}

LogIndex::UpdateResult LogIndex::add_entry(const EntryLocation& entry) {
  if (entry.index > last_.next() || entry.index <= compaction_.index) {
    return invalid("an entry does not continue the log");
  }
  const bool overwrites = entry.index <= last_;
  const auto term_before =
      overwrites ? term_at(raft::Index(entry.index.value() - 1)) : std::optional<raft::Term>(last_term_);
  if (term_before && entry.term < *term_before) {
    return invalid("an entry has a lower term than the previous entry");
  }
  if (overwrites) {
    drop_from(entry.index);
  }
  if (terms_.empty() || terms_.back().term != entry.term) {
    terms_.push_back({.first = entry.index, .term = entry.term});
  }
  last_ = entry.index;
  last_term_ = entry.term;
  if (!extents_.empty()) {
    Extent& last_extent = extents_.back();
    // An entry that overwrites earlier entries starts a new extent. The bytes of the overwritten entries
    // remain in their segment, and Log::read() would report damage if they lay between an extent's entries.
    if (last_extent.segment == entry.segment && !overwrites && last_extent.last.next() == entry.index &&
        entry.offset_bytes - last_extent.offset_bytes < kExtentBytes) {
      last_extent.last = entry.index;
      last_extent.end_bytes = entry.end_bytes;
      return {};
    }
  }
  extents_.push_back({.first = entry.index,
                      .last = entry.index,
                      .segment = entry.segment,
                      .offset_bytes = entry.offset_bytes,
                      .end_bytes = entry.end_bytes});
  return {};
}

void LogIndex::drop_from(raft::Index index) {
  while (!extents_.empty() && extents_.back().first >= index) {
    extents_.pop_back();
  }
  if (!extents_.empty() && extents_.back().last >= index) {
    extents_.back().last = raft::Index(index.value() - 1);
  }
  while (!terms_.empty() && terms_.back().first >= index) {
    terms_.pop_back();
  }
}

LogIndex::UpdateResult LogIndex::compact(const Compaction& compaction) {
  const raft::CompactionPoint& point = compaction.point;
  if (point.index < compaction_.index ||
      (point.index == compaction_.index && point.term != compaction_.term)) {
    return invalid("the compaction point moves backwards");
  }
  if (compaction.resets_log) {
    extents_.clear();
    terms_.clear();
    last_ = point.index;
    last_term_ = point.term;
  } else {
    const auto term = term_at(point.index);
    if (point.index > last_ || (term && *term != point.term)) {
      return invalid("the compaction point does not match any entry of the log");
    }
    while (!extents_.empty() && extents_.front().last <= point.index) {
      extents_.pop_front();
    }
    // Drop the terms of the compacted entries. `terms_` has one element for each run of entries with the same
    // term, and the first remaining run now starts right after the compaction point.
    const auto next = std::ranges::upper_bound(terms_, point.index.next(), {}, &raft::TermRun::first);
    if (next != terms_.begin()) {
      const auto kept = point.index < last_ ? std::prev(next) : next;
      terms_.erase(terms_.begin(), kept);
      if (!terms_.empty()) {
        terms_.front().first = std::max(terms_.front().first, point.index.next());
      }
    }
  }
  compaction_ = point;
  return {};
}

std::optional<raft::Term> LogIndex::term_at(raft::Index index) const {
  if (index == compaction_.index) {
    return compaction_.term;
  }
  if (index == last_) {
    return last_term_;
  }
  if (index > last_ || index < compaction_.index) {
    return std::nullopt;
  }
  const auto after = std::ranges::upper_bound(terms_, index, {}, &raft::TermRun::first);
  if (after == terms_.begin()) {
    return std::nullopt;
  }
  return std::prev(after)->term;
}

SegmentStart LogIndex::segment_start() const {
  return {.last = last_,
          .last_term = last_term_,
          .hard_state = hard_state_,
          .compaction = compaction_,
          .peer_positions = peer_positions_};
}

std::optional<raft::Index> LogIndex::first_missing_entry() const {
  const raft::Index first = compaction_.index.next();
  if (last_ == compaction_.index || (!extents_.empty() && extents_.front().first <= first)) {
    return std::nullopt;
  }
  return first;
}

std::optional<std::uint64_t> LogIndex::oldest_segment() const {
  if (extents_.empty()) {
    return std::nullopt;
  }
  return extents_.front().segment;
}

raft::Index LogIndex::last_before(std::uint64_t segment) const {
  const auto extent = std::ranges::lower_bound(extents_, segment, {}, &Extent::segment);
  return extent == extents_.begin() ? raft::Index() : std::prev(extent)->last;
}

std::vector<Extent> LogIndex::locate(raft::Index first, std::size_t max_size_bytes) const {
  std::vector<Extent> located;
  if (first <= compaction_.index || first > last_) {
    return located;
  }
  auto extent = std::ranges::lower_bound(extents_, first, {}, &Extent::last);
  std::uint64_t size_bytes = 0;
  for (; extent != extents_.end() && (located.empty() || size_bytes < max_size_bytes); ++extent) {
    // Do not count the first extent towards `max_size_bytes`. Most of its entries may precede `first`, and
    // the caller does not need those.
    if (!located.empty()) {
      size_bytes += extent->end_bytes - extent->offset_bytes;
    }
    located.push_back(*extent);
  }
  return located;
}

}  // namespace parley::wal
