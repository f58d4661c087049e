#include "node/apply_thread.h"

#include <chrono>
#include <utility>
#include <variant>

#include "node/util/thread_name.h"

namespace parley::node {

void ApplyThread::begin() {
  thread_ = std::jthread([this] { run(); });
}

void ApplyThread::end(Farewell farewell) {
  farewell_ = farewell;
  queue_.close();
  is_ending_ = true;
  thread_.join();
}

void ApplyThread::run() {
  name_this_thread("apply");
  bool is_open = true;
  while (is_open) {
    // The flag is read before the queue. stop() closes the queue before it sets the flag, so if the flag was
    // set and the queue is then empty, no more work can arrive.
    const bool is_ending = is_ending_;
    auto work = queue_.pop_all_until(applier_.next_wakeup(std::chrono::steady_clock::now()));
    is_open = !work.empty() || !is_ending;
    for (ApplyWork& item : work) {
      work_on(item);
    }
    applier_.idle(std::chrono::steady_clock::now());
  }
  if (farewell_ == Farewell::orderly) {
    applier_.stop();
  } else {
    applier_.abandon();
  }
}

void ApplyThread::work_on(ApplyWork& work) {
  const auto now = std::chrono::steady_clock::now();
  if (auto* read = std::get_if<PendingRead>(&work)) {
    applier_.serve_stale(std::move(*read), now);
    return;
  }
  if (const auto* copy = std::get_if<CopyState>(&work)) {
    applier_.copy_state(copy->id, copy->file, now);
    return;
  }
  if (const auto* given_up = std::get_if<GiveUpState>(&work)) {
    applier_.give_up_state(given_up->counted_at, now);
    return;
  }
  auto& batch = std::get<ApplyBatch>(work);
  if (batch.change) {
    applier_.change_state(*batch.change, now);
  }
  if (!batch.items.empty()) {
    applier_.apply(std::move(batch.items), now);
  }
  for (ReadyReads& ready : batch.ready) {
    applier_.serve(std::move(ready), now);
  }
}

}  // namespace parley::node
