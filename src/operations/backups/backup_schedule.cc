#include "operations/backups/backup_schedule.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/terminal_escaping.h"

namespace parley::operations {
namespace {

// A BackupRecord must stay below the maximum size of a cluster record, so its lists and texts are limited.
constexpr std::size_t kMaxRecordedPredecessors = 32;
constexpr std::size_t kMaxRecordedNodes = 9;
constexpr std::size_t kMaxRecordedCharacters = 1'000;

template <class T>
void append_with_limit(std::vector<T>& list, const T& item, std::size_t limit) {
  std::erase(list, item);
  list.push_back(item);
  if (list.size() > limit) {
    list.erase(list.begin());
  }
}

void clear_failures(BackupRecord& record) {
  record.failures = 0;
  record.failed_nodes.clear();
  record.last_error.clear();
}

}  // namespace

std::string recordable_text(const std::string& text) {
  return std::string(base::utf8_prefix(base::escape_invalid_utf8(text), kMaxRecordedCharacters));
}

void adopt_record(BackupRecord& record, const base::ClusterId& cluster_id) {
  if (record.cluster_id == cluster_id) {
    return;
  }
  BackupRecord adopted{.cluster_id = cluster_id, .origin = cluster_id};
  if (!record.cluster_id.is_none()) {
    adopted.origin = record.origin;
    adopted.predecessors = record.predecessors;
    append_with_limit(adopted.predecessors, record.cluster_id, kMaxRecordedPredecessors);
  }
  record = std::move(adopted);
}

std::int64_t next_attempt_unix_s(const BackupRecord& record, std::int64_t interval_s,
                                 std::int64_t now_unix_s) {
  constexpr std::int64_t kFirstRetryDelay_s = 30;
  constexpr std::int64_t kLongestRetryDelay_s = 3'600;
  constexpr std::int64_t kToleratedClockStep_s = 60;
  if (record.requested_attempt > record.finished_attempts) {
    return now_unix_s;
  }
  std::int64_t from_unix_s = record.served_unix_s;
  std::int64_t delay_s = interval_s;
  if (record.failures > 0) {
    from_unix_s = record.failed_unix_s;
    delay_s = std::min(
        {kFirstRetryDelay_s << std::min(record.failures - 1, 10U), kLongestRetryDelay_s, interval_s});
  }
  // The backup is due at once if there was none before, or if the recorded time is more than a minute in the
  // future. Such a time was written while the clocks were wrong, and must not suspend the backups.
  return from_unix_s == 0 || from_unix_s > now_unix_s + kToleratedClockStep_s ? now_unix_s
                                                                              : from_unix_s + delay_s;
}

std::int64_t claim_delay_s(const BackupRecord& record, const node::NodeStatus& status,
                           std::int64_t interval_s) {
  const bool is_requested = record.requested_attempt > record.finished_attempts;
  if (status.nodes.size() <= 1 || (is_requested && record.requested_at == status.self)) {
    return 0;
  }
  const std::int64_t step_s = std::clamp<std::int64_t>(interval_s / 4, 2, 10);
  // Each node waits a multiple of `step_s` before it claims a due backup, so that the most suitable node
  // claims it first. A node that lacks blobs waits two steps longer, because its backup would probably be
  // incomplete.
  std::int64_t steps = (is_requested ? 1 : 0) + (status.missing_blobs > 0 ? 2 : 0);
  if (const auto failed = std::ranges::find(record.failed_nodes, status.self);
      failed != record.failed_nodes.end()) {
    steps += 2 + (failed - record.failed_nodes.begin());
  } else if (!record.places.empty() && record.places.front().place.node != status.self) {
    steps += 1;
  } else if (record.places.empty() && status.is_leader) {
    // No node has made a good backup yet. The leader is the busiest node, so it waits 2 seconds longer to let
    // a follower take the backup lease first.
    return (steps * step_s) + 2;
  }
  return steps * step_s;
}

void record_success(BackupRecord& record, const GoodBackup& backup, std::int64_t interval_s) {
  const std::int64_t started_unix_s = backup.place.place.newest_unix_s;
  if (record.served_unix_s == 0 || record.served_unix_s > started_unix_s) {
    record.served_unix_s = started_unix_s;
  }
  // `served_unix_s` is the latest scheduled time for which a backup has been made. Advance it by whole
  // intervals, to the last scheduled time at or before the start of this backup. This skips scheduled times
  // that were missed, and changes nothing for a requested backup between two scheduled ones.
  record.served_unix_s += (started_unix_s - record.served_unix_s) / interval_s * interval_s;
  record.lease = {};
  ++record.finished_attempts;
  clear_failures(record);
  std::erase_if(record.places, [&backup](const RecordedPlace& other) {
    return other.repository_id == backup.place.repository_id || other.place.node == backup.place.place.node;
  });
  record.places.insert(record.places.begin(), backup.place);
  record.places.resize(std::min(record.places.size(), kMaxRecordedNodes));
  record.places.front().place.location = recordable_text(backup.place.place.location);
  record.last_good_written_bytes = backup.written_bytes;
  record.warning = recordable_text(backup.warning);
  record.spot_check = backup.spot_check;
}

void record_failure(BackupRecord& record, const std::string& error, std::int64_t now_unix_s) {
  record.last_error = recordable_text(fmt::format("node {}: {}", record.lease.holder.value(), error));
  append_with_limit(record.failed_nodes, record.lease.holder, kMaxRecordedNodes);
  record.lease = {};
  ++record.finished_attempts;
  ++record.failures;
  record.failed_unix_s = now_unix_s;
}

}  // namespace parley::operations
