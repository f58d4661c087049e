// MarkerWriter updates the marker files in the data folder. An update needs a sync, so each update runs on a
// separate thread, to avoid blocking the core loop and the connections. Updates run in the order in which
// they were started. The class is not thread-safe, so calls of its methods must not overlap.
#pragma once

#include <string>
#include <thread>
#include <utility>

#include "base/ids.h"
#include "node/storage/data_folder.h"
#include "wal/file_system.h"

namespace parley::node {

class MarkerWriter {
 public:
  // One of the functions for marker files in node/storage/data_folder.h.
  using Update = wal::DiskResult<void> (*)(wal::FileSystem& files, const std::string& data_folder);

  MarkerWriter(base::NodeId self, wal::FileSystem& files, std::string data_folder)
      : self_(self), files_(files), data_folder_(std::move(data_folder)) {}

  // Starts the update on a separate thread, and returns at once. A failure of the update is logged.
  void start(Update update);
  // Waits until all updates have finished.
  void join() { thread_ = {}; }

 private:
  const base::NodeId self_;
  wal::FileSystem& files_;
  const std::string data_folder_;
  // The thread that start() created most recently. Each new thread joins the previous thread before it runs
  // its own update, so the updates run in order.
  std::jthread thread_;
};

}  // namespace parley::node
