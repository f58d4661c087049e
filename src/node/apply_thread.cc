#include "node/apply_thread.h"

#include <chrono>
#include <utility>
#include <variant>

#include "node/util/thread_name.h"

namespace parley::node {

void ApplyThread::start() {
  thread_ = std::jthread([this] { run(); });
}

void ApplyThread::stop(ShutdownMode mode) {
  shutdown_mode_ = mode;
  queue_.close();
  is_stopping_ = true;
  thread_.join();
}

void ApplyThread::run() {
  set_thread_name("apply");
  bool is_open = true;
  while (is_open) {
    // The flag is read before the queue. stop() closes the queue before it sets the flag, so if the flag was
    // set and the queue is then empty, no more work can arrive.
    const bool is_stopping = is_stopping_;
    auto work = queue_.pop_all_until(applier_.next_wakeup(std::chrono::steady_clock::now()));
    is_open = !work.empty() || !is_stopping;
    for (ApplyWork& item : work) {
      dispatch(item);
    }
    applier_.run_pending_work(std::chrono::steady_clock::now());
  }
  if (shutdown_mode_ == ShutdownMode::graceful) {
    applier_.stop();
  } else {
    applier_.abandon();
  }
}

void ApplyThread::dispatch(ApplyWork& work) {
  const auto now = std::chrono::steady_clock::now();
  if (auto* read = std::get_if<PendingRead>(&work)) {
    applier_.serve_stale_read(std::move(*read), now);
    return;
  }
  if (const auto* copy = std::get_if<CopyState>(&work)) {
    applier_.copy_state(copy->id, copy->file, now);
    return;
  }
  if (const auto* discard = std::get_if<QuarantineState>(&work)) {
    applier_.discard_state(discard->hashed_at, now);
    return;
  }
  auto& batch = std::get<ApplyBatch>(work);
  if (batch.change) {
    applier_.switch_state(*batch.change, now);
  }
  if (!batch.items.empty()) {
    applier_.apply(std::move(batch.items), now);
  }
  for (ReadyReads& ready : batch.ready) {
    applier_.enqueue_reads(std::move(ready), now);
  }
}

}  // namespace parley::node
