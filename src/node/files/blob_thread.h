// BlobThread runs the blobs::BlobService on its own thread, so that no other thread waits for disk access to
// blobs. The thread is idle while the chat has no files. Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "blobs/blob_service.h"
#include "node/files/blob_readiness.h"
#include "node/peer/peer_formats.h"
#include "node/peer/transport.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class BlobThread final : public BlobDesk, private blobs::Ports {
 public:
  BlobThread(ChatNode& node, Transport& transport, const PeerFormats& formats, wal::FileSystem& files,
             const std::string& data_folder, std::uint64_t seed);

  // Starts the thread. `node` must be ready to serve reads and status() by then.
  void begin();
  // Joins the thread. The callbacks of unfinished calls are never called.
  void stop();

  void put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) override;
  void get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) override;
  void survey(base::Position read_for, Deadline deadline, blobs::SurveyDone done) override;

  void on_message(base::NodeId from, blobs::Message message);
  // Reports that the set of blobs that the state refers to may have changed, as of `position`.
  void on_changed(base::Position position);
  void on_link_changed();
  // See BlobReadiness::observe.
  void on_status(const NodeStatus& status, std::optional<std::uint32_t> age_ms);
  // While `is_paused` is true, the scrubber deletes no blobs.
  void hold(bool is_held);
  // Fills in the fields about blobs. The caller has filled in `status.as_of`.
  void describe(NodeStatus& status) const;

 private:
  using Task = std::move_only_function<void()>;

  // blobs::Ports
  [[nodiscard]] blobs::Time now() override { return std::chrono::steady_clock::now(); }
  [[nodiscard]] const blobs::Members& members() override;
  [[nodiscard]] blobs::AskId next_ask() override { return last_ask_ = last_ask_.next(); }
  bool send(base::NodeId to, blobs::Message message) override;
  void read_named(unsigned first_shelf) override;
  void warn(const std::string& what) override;

  // Queues a task. The queue has enough capacity, because each task either holds a permit or is the only
  // queued task of its kind.
  void post(Task task);
  // Takes a permit and runs `operation(done)` on the blob thread. If no permit is available, calls `done`
  // with RESOURCE_EXHAUSTED instead.
  void post_call(const std::shared_ptr<Places>& places, auto done, auto begin);
  void run(const std::stop_token& stop);
  // Returns when the next step is due.
  [[nodiscard]] blobs::Time step();

  ChatNode& node_;
  Transport& transport_;
  const PeerFormats& formats_;
  const std::shared_ptr<Places> put_places_;
  const std::shared_ptr<Places> get_places_;
  const std::shared_ptr<Places> message_places_;
  std::atomic<std::uint64_t> changed_at_{0};
  std::atomic<bool> has_news_{false};
  std::atomic<bool> has_link_news_{false};
  std::atomic<std::uint64_t> lacking_{0};
  std::atomic<bool> is_disk_full_{false};
  BlobReadiness readiness_;
  base::BoundedQueue<Task> tasks_;
  // The following fields are used only on the blob thread.
  blobs::AskId last_ask_;
  std::optional<blobs::Members> members_;  // Cached for one loop iteration.
  blobs::Time warns_from_;
  blobs::Time inspects_disk_at_;
  std::optional<blobs::Keeper> keeper_;
  std::jthread thread_;
};

}  // namespace parley::node
