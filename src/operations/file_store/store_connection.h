// StoreConnection is one node's access to the file store. It tracks whether the store works, so that calls
// fail at once while the store is down, instead of each waiting for its own timeout. Thread-safe.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "node/api/chat_node.h"
#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_store_settings.h"

namespace parley::operations {

class StoreConnection {
 public:
  // `stop` ends all requests.
  StoreConnection(backup_repository::RepositorySettings settings, outbound::Sender& sender,
                  std::stop_token stop)
      : settings_(std::move(settings)), sender_(sender), stop_(std::move(stop)) {}

  // Returns a function that opens the store. All requests to the opened store end by `deadline`. Opening may
  // block. It fails if the last probe() did not find the marker object (see ChunkStore), except in the phase
  // `on_nodes`, which needs no marker.
  [[nodiscard]] OpenStore opener(std::optional<node::Deadline> deadline = std::nullopt);

  // Rereads the credentials and reads the marker, to find out whether the store works. Blocks.
  void probe(const node::FileStorageRecord& record);
  // Tests that this node can read, write and list, and that the marker has the given text. Blocks.
  [[nodiscard]] base::Result<void> test_access(const node::FileStorageRecord& record,
                                               const std::string& marker);
  // Discards the results of probes and uploads. Call it when the cluster does not use the store.
  void reset();

  // Reports that a request to the store has failed, so that is_probe_due() asks for a new probe().
  void suspect() { is_suspected_ = true; }
  [[nodiscard]] bool is_probe_due() const;
  // Records why the last upload failed, or empty text after a success. This is needed because probe() only
  // reads, and so would not notice that the S3 bucket is full.
  void set_upload_problem(std::string problem);
  // If the last probe failed, returns the reason. Otherwise, if the last upload failed recently, returns the
  // reason for that failure. Returns empty text if neither is the case.
  [[nodiscard]] std::string problem() const;

 private:
  using Options = base::Result<backup_repository::S3Options>;

  [[nodiscard]] Options load_options() const;
  [[nodiscard]] base::Result<ChunkStore> open(const node::FileStorageRecord& record,
                                              std::optional<node::Deadline> deadline);
  [[nodiscard]] base::Result<ChunkStore> open_with(Options options, const node::FileStorageRecord& record,
                                                   std::optional<node::Deadline> deadline) const;

  const backup_repository::RepositorySettings settings_;
  outbound::Sender& sender_;
  const std::stop_token stop_;
  std::atomic<bool> is_suspected_{false};
  mutable std::mutex mutex_;       // Guards the fields below.
  std::optional<Options> probed_;  // The options with which the last probe succeeded, or its error.
  node::Deadline next_probe_at_;
  std::string upload_problem_;
  node::Deadline upload_problem_expires_at_;
};

}  // namespace parley::operations
