// SnapshotThread executes snapshot jobs on its own thread, so that file operations on a large state block
// neither the core loop nor the disk thread. The core loop calls submit().
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "node/storage/snapshot_files.h"

namespace parley::node {

class SnapshotThread {
 public:
  // Called on the snapshot thread with the outcome of each job.
  using OnDone = std::move_only_function<void(SnapshotFiles::Outcome)>;

  SnapshotThread(SnapshotFiles files, OnDone on_done);
  ~SnapshotThread() { stop(); }
  SnapshotThread(const SnapshotThread&) = delete;
  SnapshotThread& operator=(const SnapshotThread&) = delete;

  // Queues a job. If the queue is full, returns false and leaves `job` unchanged.
  [[nodiscard]] bool submit(SnapshotJob& job) { return queue_.try_push(std::move(job)); }
  // Runs the queued jobs and joins the thread. A job that verifies a received snapshot is cancelled instead
  // of run to its end, because verifying can take a long time.
  void stop();

 private:
  void run(const std::stop_token& stop);

  SnapshotFiles files_;
  OnDone on_done_;
  base::BoundedQueue<SnapshotJob> queue_;
  std::jthread thread_;
};

}  // namespace parley::node
