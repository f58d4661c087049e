// StoreMonitor is a background task on every node. It rereads the file storage record and, while the cluster
// uses the file store, checks that the store works. It caches the record for threads that must not block. The
// cached record can be out of date. Callers may use it to decide where to send a request, but never to decide
// what to delete. Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>

#include "operations/cluster/task.h"
#include "operations/file_store/file_cluster.h"
#include "operations/file_store/store_connection.h"

namespace parley::operations {

class StoreMonitor final : public Task {
 public:
  // `connection` is null if this node has no file store in its settings. `on_change` is called when the
  // file storage record has changed.
  StoreMonitor(FileCluster& cluster, StoreConnection* connection, std::function<void()> on_change)
      : cluster_(cluster), connection_(connection), on_change_(std::move(on_change)) {}

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

  // Both methods return nullopt until the node has read its state.
  [[nodiscard]] std::optional<node::FileStorageRecord> record() const;
  [[nodiscard]] std::optional<node::FilePhase> phase() const;

 private:
  FileCluster& cluster_;
  StoreConnection* const connection_;
  const std::function<void()> on_change_;
  base::Position version_;
  mutable std::mutex mutex_;
  std::optional<node::FileStorageRecord> record_;  // Guarded by mutex_.
};

}  // namespace parley::operations
