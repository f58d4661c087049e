// LogFetcher reads log entries that are no longer in memory from the disk. It has its own thread, so that
// these reads delay neither Raft's ticks nor the log's syncs. The core loop calls fetch().
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "base/threads/bounded_queue.h"
#include "raft/core.h"
#include "wal/log.h"

namespace parley::node {

class LogFetcher {
 public:
  // Both callbacks run on the fetch thread. OnFailed is called if the log cannot be read, and the thread then
  // exits.
  using OnFetched = std::move_only_function<void(raft::FetchRequest, std::vector<raft::Entry>)>;
  using OnFailed = std::move_only_function<void(const std::string& message)>;

  LogFetcher(const wal::Log& log, OnFetched on_fetched, OnFailed on_failed);
  ~LogFetcher();
  LogFetcher(const LogFetcher&) = delete;
  LogFetcher& operator=(const LogFetcher&) = delete;

  // Queues a request. If the queue is full, returns false and leaves `request` unchanged.
  [[nodiscard]] bool fetch(raft::FetchRequest& request) { return queue_.try_push(std::move(request)); }
  void stop();

 private:
  void run();

  const wal::Log& log_;
  OnFetched on_fetched_;
  OnFailed on_failed_;
  base::BoundedQueue<raft::FetchRequest> queue_;
  std::jthread thread_;
};

}  // namespace parley::node
