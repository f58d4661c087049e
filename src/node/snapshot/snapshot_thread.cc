#include "node/snapshot/snapshot_thread.h"

#include <utility>

#include "node/snapshot/download_window.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

// The largest cluster has nine nodes, so a sender has at most eight receivers. This limit lets each receiver
// request the maximum number of pieces at once.
constexpr std::size_t kMaxQueuedSnapshotJobs = 8 * DownloadWindow::kMaxPieces;

}  // namespace

SnapshotThread::SnapshotThread(SnapshotFiles files, OnDone on_done)
    : files_(std::move(files)),
      on_done_(std::move(on_done)),
      queue_("snapshot", kMaxQueuedSnapshotJobs),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void SnapshotThread::stop() {
  thread_.request_stop();
  queue_.close();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void SnapshotThread::run(const std::stop_token& stop) {
  set_thread_name("snapshot");
  while (true) {
    auto jobs = queue_.pop_all();
    if (jobs.empty()) {
      return;
    }
    for (SnapshotJob& job : jobs) {
      on_done_(files_.run(std::move(job), stop));
    }
  }
}

}  // namespace parley::node
