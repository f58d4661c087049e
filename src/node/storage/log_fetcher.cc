#include "node/storage/log_fetcher.h"

#include <utility>

#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxQueuedFetches = 64;

}  // namespace

LogFetcher::LogFetcher(const wal::Log& log, OnFetched on_fetched, OnFailed on_failed)
    : log_(log),
      on_fetched_(std::move(on_fetched)),
      on_failed_(std::move(on_failed)),
      queue_("fetch", kMaxQueuedFetches),
      thread_([this] { run(); }) {}

LogFetcher::~LogFetcher() { stop(); }

void LogFetcher::stop() {
  queue_.close();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void LogFetcher::run() {
  set_thread_name("fetch");
  while (true) {
    auto requests = queue_.pop_all();
    if (requests.empty()) {
      return;
    }
    for (raft::FetchRequest& request : requests) {
      auto entries = log_.read(request.first, request.max_size_bytes);
      if (!entries) {
        on_failed_("cannot read the log: " + entries.error().describe());
        return;
      }
      on_fetched_(std::move(request), std::move(*entries));
    }
  }
}

}  // namespace parley::node
