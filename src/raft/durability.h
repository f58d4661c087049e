// Durability tracks the storage batches that are in flight, and holds back each message that depends on a
// batch until that batch is stored (Raft thesis 3.8 and 10.2.1). Not thread-safe.
//
// Batches are identified by number, and not by index and term, because asynchronous writes have an ABA race
// (which etcd/raft also tests for):
//   1. Batch 1 writes entry 5 of term 1. The disk is slow.
//   2. The leader of term 2 overwrites entry 5 with an entry of its own term, in batch 2.
//   3. The leader of term 3 still has the original entry 5 of term 1, and writes it back in batch 3.
//   4. Batch 1 completes. Its index and term match the log again, so entry 5 appears to be stored.
// If this node now acknowledged entry 5, the leader could commit an entry that is not durable here. Batch 2
// is about to overwrite the entry on disk, and a crash before batch 3 is stored would then lose the entry.
//
// So whenever entries are overwritten, truncate_from() lowers the index that the earlier batches confirm.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "raft/message.h"
#include "raft/types.h"

namespace parley::raft {

// Returns true if `later` makes `earlier` redundant. That is the case if the two messages have the same
// receiver and term, and one of these holds:
// - Both acknowledge appends, and `later` reaches at least as far.
// - Both are heartbeat responses whose `round` field is 0. Such a response does not confirm a heartbeat, and
//   only informs a stale leader of the sender's newer term.
[[nodiscard]] bool supersedes(const Message& later, const Message& earlier);

class Durability {
 public:
  Durability() = default;
  // `stored_term` is the node's current term according to its disk.
  explicit Durability(Term stored_term) : stored_term_(stored_term) {}

  // Registers a new batch and returns its number. Once the batch is stored, the log on disk will end at the
  // index `last`, and the node's current term on disk will be `term`. If `term` is omitted, the batch does
  // not change stored_term().
  [[nodiscard]] std::uint64_t start_batch(Index last, Term term = Term());
  // Records that the entries at `index` and later were overwritten, so the batches in flight no longer
  // confirm them.
  void truncate_from(Index index);
  // Records that batch `number` and all earlier batches are stored. Returns the index up to which the log is
  // now stored, which excludes entries that were overwritten while these batches were in flight. Returns
  // nullopt if an earlier call has already recorded batch `number` as stored.
  [[nodiscard]] std::optional<Index> finish_batch(std::uint64_t number);

  // Holds `message` until all changes made so far are stored. If `needs_batch` is true, some changes are not
  // in a batch yet, so `message` waits for the next batch that will be started. Otherwise `message` waits for
  // the batch that was started last. `message` replaces the most recently held message if both wait for the
  // same batch and `message` makes the held message redundant (see supersedes()).
  void hold(Message message, bool needs_batch);
  // Removes and returns the held messages whose batch is stored, in order.
  [[nodiscard]] std::vector<Message> release();
  // Discards all held messages. Call this when they have become obsolete, for example in a new term.
  void drop_held() { held_.clear(); }

  [[nodiscard]] std::uint64_t last_batch() const { return last_batch_; }
  [[nodiscard]] std::uint64_t finished_batch() const { return finished_batch_; }
  // The newest term that is known to be stored. After a crash, the node restarts in this term or a later one.
  [[nodiscard]] Term stored_term() const { return stored_term_; }

  bool operator==(const Durability&) const = default;

 private:
  struct Batch {
    std::uint64_t number = 0;
    Index last;
    Term term;
    bool operator==(const Batch&) const = default;
  };
  struct Held {
    std::uint64_t batch = 0;
    Message message;
    bool operator==(const Held&) const = default;
  };
  std::uint64_t last_batch_ = 0;
  std::uint64_t finished_batch_ = 0;
  Term stored_term_;
  std::deque<Batch> in_flight_;
  std::deque<Held> held_;
};

// Deprecated name from the 0.1 releases (see deprecated.h).
[[nodiscard]] inline bool says_it_all(const Message& later, const Message& earlier) {
  return supersedes(later, earlier);
}

}  // namespace parley::raft
