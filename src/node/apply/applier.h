// The Applier passes committed log entries to the state machine, in order. Nothing else changes the state of
// a running node (docs/protocol.md, rule 3).
//
// The result of a write is sent once its entry is applied, without waiting for SQLite to commit. The SQLite
// transaction is committed later: when a read needs it, or after a limit of time or entries. This is safe
// because the entries are already durable in the log.
//
// A disk or SQLite error stops applying on this node. Waiting writes then go back to the core loop, so that
// they are retried. The Applier reopens the state with exponential backoff, and replays the log to bring it
// up to date.
//
// Passive. Used only on the apply thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chat/state_machine.h"
#include "node/apply/copy_pace.h"
#include "node/apply/live_state_file.h"
#include "node/requests/freshness.h"
#include "node/requests/pending_requests.h"
#include "node/storage/snapshot_job.h"
#include "node/util/purge_timer.h"
#include "node/util/write_activity.h"

namespace parley::node {

// The apply thread counts as stalled if it takes no step for this long (see ApplyStallDetector). The value is
// generous, because one step can include a whole checkpoint, which takes several seconds on a slow disk.
inline constexpr std::chrono::milliseconds kApplyStallTimeout{10'000};

struct ApplyLimits {
  // The longest time that an SQLite transaction stays open. A read can force an earlier commit. Long
  // transactions are cheaper, because a transaction writes each changed page only once. With short
  // transactions, page writes are half of the cost of sending a message.
  std::chrono::milliseconds max_transaction_age{1000};
  std::uint64_t max_transaction_entries = 16'384;      // The most entries in one transaction.
  std::chrono::milliseconds first_reopen_delay{1000};  // The first delay before reopening a failed state.
  std::chrono::milliseconds purge_interval = kPurgeInterval;
  std::chrono::milliseconds stall_timeout = kApplyStallTimeout;
};

// Values that the Applier publishes for other threads. Thread-safe.
struct ApplyProgress {
  std::atomic<std::uint64_t> applied{0};  // The last applied position. SQLite may not have committed it yet.
  // The last position that SQLite has committed, and that readers can therefore see. It never decreases, even
  // when the state is rebuilt from an earlier position. The rebuilt state serves no reads until it has
  // reached this position again. Otherwise a stale read would return the rebuilt state's older data, but
  // report the age of the newer data that was lost.
  std::atomic<std::uint64_t> committed{0};
  // The last position that is synced to the state file. The log may be compacted up to here (rule 7). The
  // value drops to zero when the state fails or is replaced.
  std::atomic<std::uint64_t> synced{0};
  // The timestamp of the last applied command. A new leader continues the cluster clock from here, because
  // after a snapshot install this may be newer than every entry that the core loop has seen.
  std::atomic<std::int64_t> cluster_time_ms{0};
  std::atomic<std::int64_t> wall_unix_ms{0};
  std::atomic<chat::StateFormat> format{chat::StateFormat::v1};
  std::atomic<bool> has_sweep_work{false};
  std::atomic<bool> has_urgent_sweep_work{false};       // Sweeps must be frequent even under load.
  std::atomic<std::int64_t> next_expiry_ms{INT64_MAX};  // In cluster time. INT64_MAX if nothing will expire.
  // The size of the free pages in the state file. Deleting rows does not shrink the file, but SQLite reuses
  // these pages.
  std::atomic<std::uint64_t> reusable_bytes{0};
  // Increases whenever the apply thread finishes a batch of entries or checks for pending work, which even an
  // idle thread does once a second. ApplyStallDetector watches this counter.
  std::atomic<std::uint64_t> steps{0};
};

// Replaces this node's state with the received snapshot in `file`.
// - If `position` is set, the snapshot includes at least the entries up to `position`. The log discards its
//   entries and continues at `position` + 1.
// - If `position` is none, the log keeps its entries (see SnapshotInstaller).
struct StateSwitch {
  std::string file;
  base::Position position;
};

// Describes whether this node can apply entries, and if not, why.
struct ApplyHealth {
  std::string reason;           // Empty if the node can apply entries.
  bool needs_snapshot = false;  // The log cannot repair the state, so the node needs a snapshot from a peer.
  // The state differs from the majority's. Its file is kept for the operator to inspect.
  bool is_diverged = false;
  bool operator==(const ApplyHealth&) const = default;
};

// The Applier's interface to the rest of the node. Called on the apply thread.
class ApplierPorts {
 public:
  virtual ~ApplierPorts() = default;
  // Delivers a batch of results to this node's own clients.
  virtual void deliver_results(WriteResults results) = 0;
  // Sends the result of a forwarded write to the node that forwarded it.
  virtual void send_forward_reply(const RemoteWriter& writer, chat::CommandResult result) = 0;
  // Called after a series of send_forward_reply() calls, so that the replies can be sent together.
  virtual void flush_forward_replies() = 0;
  // Hands back writes whose entries are committed, but which this node cannot apply now. They are retried, to
  // get their results from a node that can apply them.
  virtual void return_writes(std::vector<PendingWritePtr> writes, std::vector<RemoteWriter> remote) = 0;
  // Passes events to the watches, in order of position. Each position is published at most once per process
  // run.
  virtual void publish(base::Position applied, std::vector<chat::SharedEvent> events) = 0;
  // Reports that the reopened state already contains all entries up to `applied`. Their events will not be
  // published.
  virtual void skip_to(base::Position applied) = 0;
  // Passes a read that may run now to the reader threads.
  virtual void submit_read(PendingRead pending) = 0;
  // Like submit_read(), but for several reads. Passing them together lets a reader thread serve them from one
  // read snapshot. That is only an optimisation: the reads may still run in different read snapshots.
  virtual void submit_reads(std::vector<PendingRead> batch) {
    for (PendingRead& pending : batch) {
      submit_read(std::move(pending));
    }
  }
  // Reports that applying has failed, that it works again, or that the state needs a snapshot.
  virtual void report_apply_health(const ApplyHealth& health) = 0;
  // Reports the result of Applier::copy_state().
  virtual void on_state_copied(const StateCopied& copy) = 0;
  // Returns an error message if writing `more_bytes` to the data folder would leave too little free space.
  [[nodiscard]] virtual std::optional<std::string> check_free_space(std::uint64_t /*more_bytes*/) const {
    return std::nullopt;
  }
  // Reports that the set of blobs that the state refers to may have changed, as of `position`.
  virtual void on_blobs_changed(base::Position /*position*/) {}
  // Reports this node's state hashes as of a CompareStates entry.
  virtual void on_state_hashed(const chat::RecomputedHash& state) = 0;
  // Reads a small batch of stored entries, starting at `first`, for replay into a reopened state. Returns an
  // empty list if the log does not contain `first`.
  [[nodiscard]] virtual std::expected<std::vector<raft::Entry>, std::string> read_log(
      base::Position first) = 0;
  // Returns the cluster id in the log, which is none before the bootstrap.
  [[nodiscard]] virtual base::ClusterId cluster_id() const = 0;
};

class Applier {
 public:
  // `state` is null if the state could not be opened, and `reason` then says why. `received` is the position
  // after which the core loop will continue: the first entry passed to apply() must be at `received` + 1.
  Applier(std::unique_ptr<chat::StateMachine> state, const std::string& reason, LiveStateFile& file,
          ApplyLimits limits, base::Position received, ApplierPorts& ports, ApplyProgress& progress,
          Freshness& freshness, SteadyTime now);

  void apply(std::vector<ApplyItem> items, SteadyTime now);
  // Switches to a received snapshot. If `change.position` is set, the new compaction point must already be on
  // disk, and the next entry passed to apply() must be at `change.position` + 1. If `change.position` is
  // none, the entries passed to apply() continue where they left off.
  void switch_state(const StateSwitch& change, SteadyTime now);
  // Starts copying the state to a new file. The copy is made in small steps between SQLite commits, while
  // applying continues. ApplierPorts::on_state_copied() reports the result under `id`. Only one copy runs at
  // a time: a copy for a snapshot cancels a running copy, whereas a copy for a backup (kBackupCopyId) fails
  // if another is running.
  void copy_state(std::uint64_t id, const std::string& file, SteadyTime now);
  // Stops using the state because its hash at position `compared_at` differs from the majority's. The state
  // serves no more reads, and the node needs a snapshot. Does nothing if that hash came from an earlier state
  // file.
  void discard_state(base::Position compared_at, SteadyTime now);
  // Queues reads that have passed their read barrier. They run once the state has reached the barrier's
  // position.
  void enqueue_reads(ReadyReads reads, SteadyTime now);
  void serve_stale_read(PendingRead read, SteadyTime now);
  // Returns the latest time at which run_pending_work() must be called, which is at most a second away.
  [[nodiscard]] SteadyTime next_wakeup(SteadyTime now) const;
  // Does the work that is due:
  // - Serves the reads that have become possible.
  // - Commits the SQLite transaction, and runs a checkpoint.
  // - Reopens a failed state, and replays one batch of log entries into that state per call.
  // - Takes the next step of copying the state (see copy_state()), of a rehash or of a purge round.
  void run_pending_work(SteadyTime now);
  // Commits, checkpoints if that is due, and closes the state. Reads that are still waiting fail.
  void stop();
  // Closes the state without committing, as if the process had crashed. The next start applies the lost
  // entries again from the log.
  void abandon();

 private:
  static constexpr std::chrono::milliseconds kMaxTransactionAgeWhileCopying{50};

  // Applies one entry, or skips the entry if it has already been applied to the state. Returns false if
  // applying failed. Also returns false if a client is waiting for a skipped entry, because skipping produces
  // no result, so the write must be retried.
  [[nodiscard]] bool apply_one(ApplyItem& item);
  // Transactions are shorter during a copy, because the copy advances only between commits.
  [[nodiscard]] std::chrono::milliseconds transaction_age_limit() const {
    return copy_ ? std::min(limits_.max_transaction_age, kMaxTransactionAgeWhileCopying)
                 : limits_.max_transaction_age;
  }
  void publish_events();
  void flush_results();
  // Closes the state after an error and schedules its reopening. `needs_snapshot` means that the log cannot
  // repair the state.
  void fail_state(const chat::StateError& error, bool needs_snapshot = false);
  // Sends `health` to the core loop. If the state file is known to be damaged, the report always says that
  // the node needs a snapshot, even while the node can still use that file.
  void report_health(ApplyHealth health);
  void check_file();
  [[nodiscard]] bool commit();
  void serve_ready_reads();
  void prune_probes();
  void try_reopen(SteadyTime now);
  // Opens the state file, and fails if the file does not match this node's log.
  [[nodiscard]] chat::StateResult<std::unique_ptr<chat::StateMachine>> open_checked_state() const;
  void fail_waiting_reads(base::NodeProblem trouble, const std::string& message);
  void continue_replay();
  [[nodiscard]] bool replay_batch();  // Returns false if the state has failed.
  void publish_progress();

  struct CopyInProgress {
    std::uint64_t id = 0;
    std::string path;
    CopyPace pace;
  };
  void continue_hashing();
  void continue_purge();
  void continue_copy();
  void finish_copy(base::Position position);
  // If a check of the free space stopped the copy, `needed_bytes` is the size of the whole copy.
  void fail_copy(CopyFailure failure, std::uint64_t needed_bytes = 0);

  LiveStateFile& file_;
  const ApplyLimits limits_;
  ApplierPorts& ports_;
  ApplyProgress& progress_;
  Freshness& freshness_;
  SteadyTime now_;                             // The time passed to the current public call.
  std::unique_ptr<chat::StateMachine> state_;  // Null after a failure.
  // The state was reopened, and cannot be used until the log has been replayed into it.
  bool is_replaying_ = false;
  base::Position received_;  // The last position received through apply() or switch_state().
  // The highest position that the state is known to have reached. This includes entries that an earlier
  // process run applied or that a snapshot contained. It does not decrease when a failure rolls the state
  // back.
  base::Position executed_;
  base::Position published_;               // Events up to this position have been published.
  std::vector<chat::SharedEvent> events_;  // Not published yet.
  std::vector<std::pair<Writer, chat::CommandResult>> results_;  // Not delivered yet.
  std::size_t executed_since_flush_ = 0;
  std::optional<SteadyTime> transaction_started_at_;  // Empty if no transaction is open.
  SteadyTime next_file_check_;
  std::vector<ReadyReads> waiting_reads_;
  std::optional<CopyInProgress> copy_;
  WriteActivity write_activity_;
  SteadyTime next_hash_step_;
  // The log positions of the first and the last state hash that were reported for the current state file.
  // `hashed_` is empty if no hash was reported.
  struct HashedRange {
    base::Position first;
    base::Position last;
  };
  std::optional<HashedRange> hashed_;
  bool is_damaged_ = false;  // The current file has a corrupt page.
  std::optional<SteadyTime> reopen_at_;
  std::chrono::milliseconds reopen_delay_;  // Doubles with each consecutive failure.
  PurgeTimer purge_timer_{limits_.purge_interval, now_};
  std::optional<SteadyTime> next_purge_step_;  // Empty between purge rounds.
};

}  // namespace parley::node
