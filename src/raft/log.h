// Log is the core's in-memory view of the Raft log. It holds the term of every entry, a bounded cache of the
// newest entries, and two indexes that track the disk: `handed` is the last entry that was put into a
// StorageBatch, and `stored` is the last entry that the disk has synced. Not thread-safe.
//
// Invariants:
//   1. compaction.index <= stored <= handed <= last.
//   2. All entries in (stored, last] are cached. The cache has no gaps and ends at `last`.
//   3. Each entry in (compaction.index, last] belongs to a TermRun, a range of entries with the same term.
//      The first indexes and the terms of these ranges strictly increase.
//   4. The entries in (compaction.index, stored] are identical on disk and in this log.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "raft/types.h"

namespace parley::raft {

class Log {
 public:
  // Builds the log from the result of recovery. All recovered entries count as stored. The hard state and the
  // configurations in `recovered` are ignored.
  explicit Log(RecoveredLog recovered);

  [[nodiscard]] const CompactionPoint& compaction() const { return compaction_; }
  [[nodiscard]] Index last() const { return last_; }
  [[nodiscard]] Index stored() const { return stored_; }
  [[nodiscard]] Index handed() const { return handed_; }
  [[nodiscard]] Term last_term() const;
  // Returns nullopt if `index` is before the compaction point or after the last entry.
  [[nodiscard]] std::optional<Term> term_at(Index index) const;
  [[nodiscard]] bool matches(Index index, Term term) const { return term_at(index) == term; }
  // Returns true if another log, whose last entry has index `other_last` and term `other_last_term`, is at
  // least as up to date as this log (Raft thesis 3.6.1).
  [[nodiscard]] bool is_up_to_date(Index other_last, Term other_last_term) const;
  // Returns the largest index at or below `from` whose term is at most `term`, or the compaction point if
  // there is none. After a rejected append, this skips whole runs of conflicting entries at once.
  [[nodiscard]] Index last_with_term_at_most(Index from, Term term) const;

  // `entry.index` must be last() + 1.
  void append(Entry entry);
  // Discards the entries at `index` and later. `index` must be after the compaction point.
  void truncate_from(Index index);

  // Returns nullptr if the entry is only on disk or does not exist.
  [[nodiscard]] const Entry* cached(Index index) const;
  // Returns the cached entries from `first` to `last`, cut short by `max_entries` and `max_size_bytes`. The
  // entry at `first` is included even if it alone exceeds `max_size_bytes`. Returns no entries if that entry
  // is not cached.
  [[nodiscard]] std::vector<Entry> slice(Index first, Index last, std::size_t max_entries,
                                         std::size_t max_size_bytes) const;

  // Returns the entries after handed() for the next StorageBatch, and advances handed() to the end of the
  // log.
  [[nodiscard]] std::vector<Entry> hand_over();
  // Records that the disk has stored the current content of this log up to `index`.
  void mark_stored(Index index);

  // Evicts the oldest cached entries until the cache fits `max_cached_bytes`. Keeps the entries after the
  // index `needed_after` and those that are not stored yet, even if the cache then stays too large.
  void trim_cache(Index needed_after, std::size_t max_cached_bytes);
  [[nodiscard]] std::size_t cached_bytes() const { return cached_bytes_; }
  [[nodiscard]] Index first_cached() const { return Index(last_.value() + 1 - cache_.size()); }

  // Discards the entries up to and including `point`.
  void compact(const CompactionPoint& point);
  // Switches to a snapshot at `point`. If the log has an entry with the point's index and term, keeps the
  // later entries and returns true. Otherwise discards all entries and returns false.
  bool install(const CompactionPoint& point);

  [[nodiscard]] const std::vector<TermRun>& terms() const { return terms_; }
  bool operator==(const Log&) const = default;

 private:
  CompactionPoint compaction_;
  std::vector<TermRun> terms_;
  std::deque<Entry> cache_;
  std::size_t cached_bytes_ = 0;
  Index last_;
  Index handed_;
  Index stored_;
};

}  // namespace parley::raft
