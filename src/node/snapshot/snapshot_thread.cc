#include "node/snapshot/snapshot_thread.h"

#include <utility>

#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kMostJobs = 256;

}  // namespace

SnapshotThread::SnapshotThread(SnapshotFiles files, Done done)
    : files_(std::move(files)),
      done_(std::move(done)),
      queue_("snapshot", kMostJobs),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void SnapshotThread::stop() {
  thread_.request_stop();
  queue_.close();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void SnapshotThread::run(const std::stop_token& stop) {
  name_this_thread("snapshot");
  while (true) {
    auto jobs = queue_.pop_all();
    if (jobs.empty()) {
      return;
    }
    for (SnapshotJob& job : jobs) {
      done_(files_.run(std::move(job), stop));
    }
  }
}

}  // namespace parley::node
