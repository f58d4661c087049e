// ForkGuard keeps the leader from deleting objects that another history of the same cluster may need
// (docs/protocol.md, rule 24). A copy of a data folder, or a rollback of all nodes, forks the history. Both
// histories have the same cluster id, and so use the same folder in the file store.
//
// While its log grows, a cluster regularly makes a new claim (see claim.h). The leader adds each claim to the
// cluster record before writing it to the store. So if the store has a claim that the record lacks, another
// history made that claim. Such a claim is called *foreign*. The exception is a claim that is old enough to
// have been dropped from the record (see kRecordedClaims). A cluster never deletes a foreign claim, and
// deletes no chunks from the store until the operator has removed that claim.
//
// Used on the thread of the FileMover. The methods block.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"

namespace parley::operations {

class ForkGuard {
 public:
  // The time between two checks for foreign claims. While the cluster's log is growing, this is also the time
  // between two regular claims.
  static constexpr std::chrono::seconds kClaimInterval{20};
  // Before the leader deletes objects, it makes a claim and waits this long. If the cluster has forked, the
  // other copy may be idle, and an idle cluster makes no regular claims. The wait gives that copy time to
  // notice the new claim, and to reveal itself with a claim of its own.
  static constexpr std::chrono::seconds kResponseTime{45};
  // The number of claims that the cluster record keeps. Older claims are dropped from the record. A delayed
  // PUT request can still write such a claim to the store, where it would look foreign because the record
  // lacks it. To avoid this false alarm, claims are numbered. A claim never counts as foreign if its number
  // is at least kRecordedClaims below the number of the newest recorded claim.
  static constexpr std::size_t kRecordedClaims = 32;

  explicit ForkGuard(FileCluster& cluster) : cluster_(cluster) {}

  // Checks for foreign claims if a check is due, and makes a new claim if a claim is due. FileMover calls
  // this in each of its steps while the cluster uses the store. `position` is the log position of a recent
  // linearizable read, and shows whether the log has grown since the last claim.
  [[nodiscard]] base::Result<void> maintain(const ChunkStore& store, base::Position position);

  // Makes has_waited() begin again with a new claim.
  void restart_wait() { waiting_since_.reset(); }
  // Returns whether the wait that must precede a deletion of objects is over. The first call makes a claim,
  // starts a timer and returns false. Later calls return true once the timer has run for kResponseTime.
  // restart_wait() clears the timer, and so does finding a foreign claim. The next call then counts as a
  // first call again. While has_found_fork() is true, this method returns false and makes no claim.
  [[nodiscard]] base::Result<bool> has_waited(const ChunkStore& store);
  // Returns whether the store has no foreign claim now. A caller that wants to delete objects must first get
  // true from has_waited(), then list the objects, and then get true from this method. This last check also
  // finds a foreign claim that was made during the wait or the listing.
  [[nodiscard]] base::Result<bool> is_sole_user(const ChunkStore& store);

  // Whether the last check found a foreign claim.
  [[nodiscard]] bool has_found_fork() const { return has_found_fork_; }
  // Discards the result of the last check. Call this when the cluster does not use the file store.
  void forget_fork() { has_found_fork_ = false; }

 private:
  // The waits use the monotonic clock, so that setting the time cannot shorten them. A clock jump is likely
  // just when a fork begins: copying a virtual machine forks the cluster, and the copy often corrects its
  // clock soon after it starts.
  using TimePoint = std::chrono::steady_clock::time_point;

  // The result of survey_claims(), which first lists the claims in the store and then reads the cluster's
  // record of claims.
  struct Survey {
    std::vector<Claim> listed;
    ClaimsRecord record;
    std::uint64_t own_number = 0;      // The number of the record's newest claim.
    std::uint64_t highest_number = 0;  // The highest number in the record and the store.
  };

  // Lists the claims in the store, reads the cluster's record of claims, and updates `has_found_fork_`. If
  // the store lacks the record's newest claim, also writes that claim to the store.
  [[nodiscard]] base::Result<Survey> survey_claims(const ChunkStore& store);
  [[nodiscard]] base::Result<void> make_claim(const ChunkStore& store, const Survey& survey);
  [[nodiscard]] bool has_passed(std::chrono::seconds duration, std::optional<TimePoint> since);

  FileCluster& cluster_;
  bool has_found_fork_ = false;
  // The log position at which the cluster recorded its newest claim, as far as this node knows.
  base::Position claimed_position_;
  std::optional<TimePoint> checked_at_;  // When maintain() last tried to list the claims.
  std::optional<TimePoint> claimed_at_;  // When maintain() last tried to make a claim.
  std::optional<TimePoint> waiting_since_;
};

}  // namespace parley::operations
