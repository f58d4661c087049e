#include "gateway/rpc/overdue_calls.h"

#include <algorithm>

#include "base/limits.h"

namespace parley::gateway {
namespace {

constexpr std::chrono::milliseconds kOverdueCheckInterval{1'000};
constexpr std::size_t kMinEntriesForCleanUp = 64;

}  // namespace

void OverdueCalls::add(const std::shared_ptr<UnaryCall>& call, node::Deadline deadline) {
  // Remove the finished calls whenever `entries_` has doubled. That takes amortized constant time per call,
  // and keeps `entries_` proportional to the number of calls in progress.
  if (entries_.size() >= std::max(2 * size_after_clean_up_, kMinEntriesForCleanUp)) {
    forget_finished_calls();
  }
  const auto latest_deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(base::kMaxDeadline_ms);
  entries_.push_back({.call = call, .overdue_at = std::min(deadline, latest_deadline) + grace_});
  schedule_check();
}

void OverdueCalls::forget_finished_calls() {
  std::erase_if(entries_, [](const Entry& entry) { return entry.call.expired(); });
  size_after_clean_up_ = entries_.size();
}

void OverdueCalls::schedule_check() {
  if (is_check_scheduled_ || entries_.empty()) {
    return;
  }
  is_check_scheduled_ = true;
  loop_.post_after(kOverdueCheckInterval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->is_check_scheduled_ = false;
      self->fail_overdue_calls();
      self->forget_finished_calls();
      self->schedule_check();
    }
  });
}

void OverdueCalls::fail_overdue_calls() {
  const auto now = std::chrono::steady_clock::now();
  for (Entry& entry : entries_) {
    if (const auto call = entry.overdue_at <= now ? entry.call.lock() : nullptr) {
      call->complete(std::unexpected(
          base::outcome_unknown(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
                                "This node did not finish the call in time; try another node.")));
      entry.call.reset();
    }
  }
}

}  // namespace parley::gateway
