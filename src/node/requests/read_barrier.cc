#include "node/requests/read_barrier.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::node {
namespace {

void move_reads(std::vector<PendingRead>& to, std::vector<PendingRead>& from) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  from.clear();
}

}  // namespace

void fail(PendingRead& read, base::Code code, std::string reason, std::string message) {
  read.done(std::unexpected(base::refused(code, std::move(reason), std::move(message))), AsOf{});
}

void fail(PendingRead& read, base::NodeProblem trouble, std::string message) {
  read.done(std::unexpected(base::refused(trouble, std::move(message))), AsOf{});
}

ReadBarrierRequester::ReadBarrierRequester(OrderedLog& log, ReadLimits limits, SteadyTime now)
    : log_(log), limits_(limits), leaderless_since_(now), last_requested_at_(now) {}

void ReadBarrierRequester::submit(PendingRead read) { queued_.push_back(std::move(read)); }

void ReadBarrierRequester::flush(SteadyTime now, BootTime boot_now) {
  if (queued_.empty()) {
    return;
  }
  if (!has_leader_) {
    move_reads(awaiting_retry_, queued_);
    if (now - leaderless_since_ >= limits_.no_leader_timeout) {
      drop_expired(now);
    }
    return;
  }
  request_barrier(std::exchange(queued_, {}), now, boot_now);
}

void ReadBarrierRequester::request_barrier(std::vector<PendingRead> reads, SteadyTime now,
                                           BootTime boot_now) {
  const std::uint64_t id = next_barrier_id_++;
  in_flight_.emplace(
      id, BarrierRequest{.sent_at = now, .sent_at_boot_time = boot_now, .reads = std::move(reads)});
  last_requested_at_ = now;
  log_.request_read_barrier(id);
}

std::vector<ReadyReads> ReadBarrierRequester::on_barrier_results(const std::vector<BarrierResult>& results) {
  std::vector<ReadyReads> ready;
  for (const BarrierResult& result : results) {
    const auto found = in_flight_.find(result.barrier_id);
    if (found == in_flight_.end()) {
      continue;
    }
    if (result.position) {
      ready.push_back({*result.position, found->second.sent_at_boot_time, std::move(found->second.reads)});
    } else {
      move_reads(awaiting_retry_, found->second.reads);
    }
    in_flight_.erase(found);
  }
  return ready;
}

void ReadBarrierRequester::on_status(const LogStatus& status, SteadyTime now) {
  if (has_leader_ && !status.leader) {
    leaderless_since_ = now;
  }
  // When there is a leader again, treat the probe interval as elapsed. The next tick then requests a read
  // barrier even if no read is waiting. Stale reads report their age since the last successful barrier, so
  // the new barrier brings that age down.
  if (!has_leader_ && status.leader) {
    last_requested_at_ = now - limits_.probe_interval;
  }
  has_leader_ = status.leader.has_value();
  // Retry all reads whose barriers are in flight, because a barrier that was requested from a previous leader
  // may never get a result.
  for (auto& [id, request] : in_flight_) {
    move_reads(awaiting_retry_, request.reads);
  }
  in_flight_.clear();
  if (has_leader_) {
    move_reads(queued_, awaiting_retry_);
  }
}

void ReadBarrierRequester::requeue_overdue(SteadyTime now) {
  while (!in_flight_.empty() && now - in_flight_.begin()->second.sent_at >= limits_.resend_interval) {
    move_reads(awaiting_retry_, in_flight_.begin()->second.reads);
    in_flight_.erase(in_flight_.begin());
  }
}

void ReadBarrierRequester::drop_expired(SteadyTime now) {
  const bool is_leaderless = !has_leader_ && now - leaderless_since_ >= limits_.no_leader_timeout;
  std::erase_if(awaiting_retry_, [&](PendingRead& read) {
    if (is_leaderless) {
      fail(read, base::NodeProblem::no_leader, "No leader: a majority of the nodes cannot be reached.");
    } else if (read.deadline <= now) {
      fail(read, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The read timed out.");
    } else {
      return false;
    }
    return true;
  });
}

void ReadBarrierRequester::tick(SteadyTime now, BootTime boot_now) {
  requeue_overdue(now);
  drop_expired(now);
  if (!has_leader_) {
    return;
  }
  move_reads(queued_, awaiting_retry_);
  if (queued_.empty() && now - last_requested_at_ >= limits_.probe_interval) {
    request_barrier({}, now, boot_now);
  }
}

void ReadBarrierRequester::stop() {
  for (auto& [id, request] : in_flight_) {
    move_reads(awaiting_retry_, request.reads);
  }
  in_flight_.clear();
  move_reads(awaiting_retry_, queued_);
  for (PendingRead& read : awaiting_retry_) {
    fail(read, base::NodeProblem::shutting_down, "This node is shutting down.");
  }
  awaiting_retry_.clear();
}

}  // namespace parley::node
