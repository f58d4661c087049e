#include "node/core/apply_batcher.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <variant>

#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"

namespace parley::node {
namespace {

// Keeps a follower's backlog of unapplied entries so small that, if the follower becomes the leader, applying
// them takes only a few milliseconds.
constexpr std::size_t kMaxDeferredEntries = 256;
constexpr std::chrono::milliseconds kMaxApplyDelay{40};

}  // namespace

void ApplyBatcher::add_entries(std::vector<ApplyItem> items) {
  for (ApplyItem& item : items) {
    has_writer_ = has_writer_ || !std::holds_alternative<std::monostate>(item.writer);
    batch_.items.push_back(std::move(item));
  }
}

void ApplyBatcher::add_reads(std::vector<ReadyReads> reads) {
  std::ranges::move(reads, std::back_inserter(batch_.ready));
}

ReturnedWrites ApplyBatcher::discard_entries() {
  ReturnedWrites returned;
  for (ApplyItem& item : std::exchange(batch_.items, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      returned.writes.push_back(std::move(*write));
    } else if (const auto* origin = std::get_if<RemoteWriter>(&item.writer)) {
      returned.remote.push_back(*origin);
    }
  }
  return returned;
}

// A follower may delay applying entries while no client is waiting for them through a write, a read or a
// watch. The delay collects the entries into larger batches, which cost less per entry to apply.
bool ApplyBatcher::may_defer(const LogStatus& status, SteadyTime now) const {
  const bool follows = status.leader && !status.is_leader && !status.is_candidate;
  return follows && !has_writer_ && batch_.ready.empty() && !batch_.change &&
         batch_.items.size() < kMaxDeferredEntries && now - submitted_at_ < kMaxApplyDelay &&
         !ports_.has_watchers();
}

void ApplyBatcher::maybe_submit(const LogStatus& status, SteadyTime now) {
  if (snapshots_.is_switching()) {
    return;
  }
  if (auto change = snapshots_.take_pending_switch()) {
    batch_.change = std::move(change);
  }
  if ((batch_.items.empty() && batch_.ready.empty() && !batch_.change) || may_defer(status, now)) {
    return;
  }
  if (ports_.apply(batch_)) {
    batch_ = {};
    has_writer_ = false;
    submitted_at_ = now;
  }
}

void ApplyBatcher::stop() {
  for (ReadyReads& group : batch_.ready) {
    for (PendingRead& read : group.reads) {
      fail(read, base::NodeProblem::shutting_down, "This node is shutting down.");
    }
  }
  for (ApplyItem& item : batch_.items) {
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      fail(**write, base::NodeProblem::shutting_down, "This node is shutting down.");
    }
  }
  batch_ = {};
}

}  // namespace parley::node
