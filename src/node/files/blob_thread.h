// BlobThread runs the blobs::BlobService on its own thread, so that callers do not wait for disk access to
// blobs. One thread pool writes blobs, and another reads them for get(). All these threads are mostly idle
// while the chat has no files. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "blobs/blob_service.h"
#include "node/files/blob_disk_pool.h"
#include "node/files/blob_placement.h"
#include "node/files/blob_readiness.h"
#include "node/peer/peer_formats.h"
#include "node/peer/transport.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class BlobThread final : public BlobAccess, private blobs::Environment {
 public:
  BlobThread(ChatNode& node, Transport& transport, const PeerFormats& formats, wal::FileSystem& files,
             const std::string& data_folder, std::uint64_t seed);

  // Starts the thread. `node` must be ready to serve reads and status() by then.
  void start();
  // Joins the threads. The callbacks of unfinished calls are never called.
  void stop();

  void put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) override;
  void get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) override;
  void survey(base::Position verify_position, Deadline deadline, blobs::SurveyDone done) override;

  void on_message(base::NodeId from, blobs::Message message);
  // Reports that the set of blobs that the state refers to may have changed, as of `position`.
  void on_blobs_changed(base::Position position);
  void on_link_changed();
  void schedule_round();
  [[nodiscard]] BlobPlacement& placement() { return placement_; }
  // Passes the node's status to BlobReadiness::observe(), and wakes the blob thread if observe() requests a
  // catch-up.
  void on_status(const NodeStatus& status, std::optional<std::uint32_t> age_ms);
  // While `is_paused` is true, the scrubber deletes no blobs.
  void pause_deletion(bool is_paused);
  // Fills in the fields of `status` that describe blobs. `status.as_of` must already be set.
  void fill_status(NodeStatus& status) const;

 private:
  using Task = std::move_only_function<void()>;

  // The following methods implement blobs::Environment.
  [[nodiscard]] blobs::Time now() override { return std::chrono::steady_clock::now(); }
  [[nodiscard]] const blobs::Members& members() override;
  [[nodiscard]] blobs::CorrelationId next_correlation_id() override {
    return last_request_id_ = last_request_id_.next();
  }
  bool send(base::NodeId to, blobs::Message message) override;
  void read_referenced_blobs(unsigned first_bucket) override;
  void warn(const std::string& message) override;

  // Queues a task for the blob thread. The queue cannot overflow, because the number of queued tasks of every
  // kind is limited:
  // - A task for a call or for a peer's message holds a permit, and the queue has space for more tasks than
  //   there are permits.
  // - Each write job queues one task when it ends, and only a few write jobs run at once.
  // - Each other kind has only a few tasks queued at any time.
  void post(Task task);
  // Takes a permit and runs `operation(done)` on the blob thread. If no permit is available, calls `done`
  // with RESOURCE_EXHAUSTED instead.
  void post_call(const std::shared_ptr<Permits>& permits, auto done, auto operation);
  // Runs `work` on a disk thread, and afterwards `then` on the blob thread (see blobs::RunJob).
  void run_write_job(blobs::Job work, blobs::Job then);
  void flush_transport();
  void run(const std::stop_token& stop);
  // Does the work that is due now, and returns the time at which the next step is due.
  [[nodiscard]] blobs::Time step();

  ChatNode& node_;
  Transport& transport_;
  const PeerFormats& formats_;
  const std::shared_ptr<Permits> put_permits_;
  const std::shared_ptr<Permits> get_permits_;
  const std::shared_ptr<Permits> message_permits_;
  std::atomic<std::uint64_t> changed_at_{0};
  std::atomic<bool> is_change_queued_{false};
  std::atomic<bool> is_link_change_queued_{false};
  std::atomic<std::uint64_t> missing_blobs_{0};
  std::atomic<bool> is_disk_full_{false};
  std::atomic<bool> is_round_queued_{false};
  BlobReadiness readiness_;
  BlobPlacement placement_{[this](Task task) { post(std::move(task)); }};
  base::BoundedQueue<Task> tasks_;
  const blobs::BlobFiles blob_files_;
  BlobDiskPool read_pool_;
  BlobDiskPool write_pool_;
  // The following fields are used only on the blob thread.
  blobs::CorrelationId last_request_id_;
  std::optional<blobs::Members> members_;  // Cached for one loop iteration.
  blobs::Time next_warning_at_;
  blobs::Time next_disk_check_;
  bool has_unflushed_messages_ = false;
  std::optional<blobs::BlobService> service_;
  std::jthread thread_;
};

}  // namespace parley::node
