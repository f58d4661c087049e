// BlobThread: runs the keeper of blobs, so that nobody else waits for its disk. It sleeps where there are no
// files. Owned by: the replica. Any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "base/bounded_queue.h"
#include "blobs/keeper.h"
#include "node/blob_readiness.h"
#include "node/peer_formats.h"
#include "node/pending.h"
#include "node/transport.h"

namespace parley::node {

class BlobThread final : public BlobDesk, private blobs::Ports {
 public:
  BlobThread(ChatNode& node, Transport& transport, const PeerFormats& formats, wal::FileSystem& files,
             const std::string& data_folder, std::uint64_t seed);

  // Once the node can be asked.
  void begin();
  // Who still waits is not called back.
  void stop();

  void put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) override;
  void get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) override;
  void survey(base::Position read_for, Deadline deadline, blobs::SurveyDone done) override;

  void on_message(base::NodeId from, blobs::Message message);
  void on_changed(base::Position position);
  void on_link_changed();
  // See BlobReadiness::observe.
  void on_status(const NodeStatus& status, std::optional<std::uint32_t> age_ms);
  // Nothing is removed meanwhile.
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

  // Each holds a place, or is alone of its kind: so there is room.
  void post(Task task);
  // `begin(done)` runs on the thread, unless all places are taken.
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
  // The thread's own.
  blobs::AskId last_ask_;
  std::optional<blobs::Members> members_;  // for one step
  blobs::Time warns_from_;
  blobs::Time inspects_disk_at_;
  std::optional<blobs::Keeper> keeper_;
  std::jthread thread_;
};

}  // namespace parley::node
