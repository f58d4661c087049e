// ReaderPool runs reads on a pool of threads, each with its own read-only SQLite connection. Reads that are
// queued together can share one read snapshot.
//
// Any thread may submit reads. The callbacks of queued reads run on the pool's threads. If the queue rejects
// a read, its callback runs on the caller's thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "base/threads/bounded_queue.h"
#include "chat/query/reader.h"
#include "node/apply/applier.h"
#include "node/apply/live_state_file.h"
#include "node/requests/freshness.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class ReaderPool {
 public:
  // Returns true if this node's log has reached the given position. Called on the pool's threads.
  using IsInLog = std::function<bool(base::Position)>;

  ReaderPool(const LiveStateFile& file, std::size_t threads, std::size_t capacity_reads,
             const Freshness& freshness, const ApplyProgress& progress, IsInLog is_in_log);
  ~ReaderPool();
  ReaderPool(const ReaderPool&) = delete;
  ReaderPool& operator=(const ReaderPool&) = delete;

  // Queues a read. The caller must have waited until the state is recent enough for that read. If the queue
  // is full, the read fails at once with RESOURCE_EXHAUSTED.
  void submit(PendingRead read) { submit_all({&read, 1}); }
  // Like submit(), but moves all of `reads` into the queue before it wakes a thread. Otherwise the thread
  // could open a read snapshot for the first read alone.
  void submit_all(std::span<PendingRead> reads);
  // Sets the log's cluster id once it is known. From then on, the pool refuses to read a state of another
  // cluster.
  void set_cluster_id(const base::ClusterId& cluster_id);
  // Answers the queued reads, then joins the threads.
  void stop();

 private:
  void run();
  // Opens a connection. Fails if the state is ahead of this node's log, because such a state would wrongly
  // appear recent enough for every read.
  [[nodiscard]] chat::StateResult<std::unique_ptr<chat::Reader>> open_reader() const;
  // Runs the elements of `reads` in one read snapshot, starting at index `first`. Stops when the read
  // snapshot has been open for kMaxReadSnapshotAge, or at the first read that needs newer data. Returns the
  // index of the first read that was not served.
  [[nodiscard]] std::size_t serve_batch(chat::Reader& reader, std::vector<PendingRead>& reads,
                                        std::size_t first);
  [[nodiscard]] bool is_foreign(const chat::Reader& reader) const;

  const LiveStateFile& file_;
  const Freshness& freshness_;
  const ApplyProgress& progress_;
  const IsInLog is_in_log_;
  mutable std::mutex mutex_;  // Guards `cluster_id_`.
  base::ClusterId cluster_id_;
  base::BoundedQueue<PendingRead, base::Consumers::multiple> queue_;
  std::vector<std::jthread> threads_;
};

}  // namespace parley::node
