// WriteQueue stores blobs in the background, so that the blob thread can keep handling messages while the
// disk works. It writes a blob in one of two ways:
//
// - Directly, with one sync of the blob's file and one of its bucket. Several such writes run at a time.
// - Through a Journal. This way is only for a small blob that has no file yet. It is used if several blobs
//   are pending, or if a journal is already in use. The blobs that arrive during one append form the next
//   batch. There are two journals, so that one can accept blobs during the checkpoint of the other. If
//   neither can, the blobs are written directly.
//
// Passive. Used only on the blob thread.
#pragma once

#include <array>
#include <bitset>
#include <functional>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "blobs/environment.h"
#include "blobs/journal.h"
#include "blobs/store.h"

namespace parley::blobs {

using Job = std::move_only_function<void()>;
// Runs `work` on any thread, and afterwards runs `then` on the blob thread, followed by BlobService::step().
// `then` must not run before the RunJob call has returned.
using RunJob = std::function<void(Job work, Job then)>;

class WriteQueue {
 public:
  using Done = std::move_only_function<void(PutResult)>;
  static constexpr std::size_t kMaxDirectWrites = 8;
  static constexpr std::size_t kJournalCount = 2;
  // The most jobs that run at a time.
  static constexpr std::size_t kMaxJobs = kMaxDirectWrites + kJournalCount;

  WriteQueue(Store& store, RunJob run_job) : store_(store), run_job_(std::move(run_job)) {}

  // Queues a blob. `done` receives PutResult::on_disk once the blob would survive a crash. If the disk or the
  // queue is full, `done` receives a failure before this method returns.
  void add(const Blob& blob, Done done);
  // Like add(), but accepts the blob even if the queue is full. The caller must limit these calls itself.
  void add_beyond_limit(const Blob& blob, Done done);
  [[nodiscard]] bool is_empty() const { return pending_count_ == 0; }
  // Returns whether a job has ended since the last call. If so, the scrubber should run, because the job may
  // have written a blob that the state no longer refers to.
  [[nodiscard]] bool take_has_written() { return std::exchange(has_written_, false); }
  // Starts the jobs that can start, and returns the time at which a checkpoint is due.
  [[nodiscard]] Time step(Time now);
  // Checkpoints both journals on the calling thread. No job may be running.
  void checkpoint_now();

 private:
  struct Write {
    Blob blob;
    Done done;
    bool may_use_journal = false;
  };
  struct JournalSlot {
    Journal journal;
    bool is_busy = false;  // While this is true, only the running job may use `journal`.
    bool is_appending = false;
    // Whether a checkpoint has just failed, so that the next step() must schedule another attempt.
    bool has_checkpoint_failed = false;
    // When the journal's next checkpoint is due. An empty journal needs none, and has nullopt.
    std::optional<Time> checkpoint_at{};
  };

  // Runs `work` as a job, and passes its result to `then`.
  void run(auto work, auto then);
  // Returns the journal that should take the next batch, or null if small blobs should be written directly.
  [[nodiscard]] JournalSlot* choose_journal();
  void start_append(JournalSlot& slot, Time now);
  void on_appended(JournalSlot& slot, std::list<Write> batch, const wal::DiskResult<void>& appended);
  void start_checkpoint(JournalSlot& slot);
  void start_direct_writes(bool skips_journal_writes);
  void finish(Write& write, const wal::DiskResult<void>& written);

  Store& store_;
  const RunJob run_job_;
  std::list<Write> waiting_;  // Oldest first.
  // The number and the total size of the blobs that are waiting or being written.
  std::size_t pending_count_ = 0;
  std::uint64_t pending_bytes_ = 0;
  bool has_written_ = false;
  // The buckets with a running direct write. A bucket can have only one at a time, because the blobs of one
  // bucket share a temporary file name.
  std::bitset<base::kBucketCount> busy_buckets_;
  std::array<JournalSlot, kJournalCount> journals_{JournalSlot{Journal(store_.files(), 0)},
                                                   JournalSlot{Journal(store_.files(), 1)}};
};

}  // namespace parley::blobs
