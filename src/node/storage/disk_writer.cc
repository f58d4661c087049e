#include "node/storage/disk_writer.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxQueuedBatches = 4096;
constexpr std::chrono::milliseconds kSealAfter{10};
// Deleting a segment needs a sync, which takes a few milliseconds.
constexpr std::chrono::milliseconds kDeletionEvery{20};
constexpr std::chrono::milliseconds kAttemptEvery{100};  // For writes that wait for free space.

}  // namespace

DiskWriter::DiskWriter(wal::Log& log, Stored stored, Failed failed)
    : log_(log),
      stored_(std::move(stored)),
      failed_(std::move(failed)),
      queue_("disk", kMaxQueuedBatches),
      jobs_(log),
      thread_([this] { run(); }) {}

DiskWriter::~DiskWriter() { abandon(); }

void DiskWriter::stop() {
  is_stopping_ = true;
  queue_.close();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void DiskWriter::abandon() {
  is_abandoned_ = true;
  stop();
}

bool DiskWriter::store(raft::StorageBatch& batch) {
  LogJob job = std::move(batch);
  if (queue_.try_push(std::move(job))) {
    return true;
  }
  batch = std::move(std::get<raft::StorageBatch>(job));
  return false;
}

bool DiskWriter::work_on(std::vector<LogJob> jobs) {
  const auto began_at = std::chrono::steady_clock::now();
  const auto stored = jobs_.run(std::move(jobs));
  if (!stored) {
    failed_("the log cannot be written: " + stored.error().describe());
    return false;
  }
  const auto ended_at = std::chrono::steady_clock::now();
  next_attempt_ = ended_at + kAttemptEvery;
  tell_of_waiting();
  if (!*stored) {
    return true;
  }
  writes_.fetch_add(1, std::memory_order_relaxed);
  write_us_.fetch_add(static_cast<std::uint64_t>(
                          std::chrono::duration_cast<std::chrono::microseconds>(ended_at - began_at).count()),
                      std::memory_order_relaxed);
  stored_(**stored);
  return true;
}

void DiskWriter::tell_of_waiting() {
  const auto& waits_for = jobs_.waits_for();
  if (waits_for.has_value() == std::exchange(has_told_, waits_for.has_value())) {
    return;
  }
  if (waits_for) {
    spdlog::warn("the log waits until it can be written: {}", waits_for->describe());
  } else {
    spdlog::info("the log is written again");
  }
}

bool DiskWriter::tidy_up(std::chrono::steady_clock::time_point now) {
  if (!jobs_.has_covered() || now < next_deletion_) {
    return true;
  }
  next_deletion_ = now + kDeletionEvery;
  if (auto done = jobs_.delete_covered(); !done) {
    failed_("the log cannot be compacted: " + done.error().describe());
    return false;
  }
  return true;
}

bool DiskWriter::seal(std::chrono::steady_clock::time_point now) {
  const auto sealed = log_.seal();
  if (!sealed && !sealed.error().may_pass()) {
    failed_("the log cannot be sealed: " + sealed.error().describe());
    return false;
  }
  seal_at_ = sealed ? std::nullopt : std::optional(now + kAttemptEvery);
  return true;
}

void DiskWriter::run() {
  using Clock = std::chrono::steady_clock;
  name_this_thread("disk");
  seal_at_ = Clock::now() + kSealAfter;
  while (true) {
    // The log is not sealed while jobs are blocked, because the seal would use the free space that they are
    // waiting for.
    const bool waits = jobs_.waits_for().has_value();
    const auto next_job_at = waits ? next_attempt_ : seal_at_.value_or(Clock::time_point::max());
    const auto deletion_at = jobs_.has_covered() ? next_deletion_ : Clock::time_point::max();
    auto waiting = queue_.pop_all_until(std::min(next_job_at, deletion_at));
    if (is_abandoned_) {
      return;
    }
    const auto now = Clock::now();
    if (!waiting.empty() || (waits && now >= next_attempt_)) {
      if (!work_on({std::make_move_iterator(waiting.begin()), std::make_move_iterator(waiting.end())})) {
        return;
      }
      seal_at_ = Clock::now() + kSealAfter;
    } else if (is_stopping_ && (waits || !seal_at_)) {
      return;  // The queue is empty, and the log is either sealed or cannot be written.
    } else if (!waits && seal_at_ && (is_stopping_ || now >= *seal_at_)) {
      if (!seal(now)) {
        return;
      }
      if (is_stopping_) {
        return;
      }
    }
    if (!tidy_up(Clock::now())) {
      return;
    }
  }
}

}  // namespace parley::node
