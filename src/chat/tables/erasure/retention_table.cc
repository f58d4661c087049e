#include "chat/tables/erasure/retention_table.h"

#include <algorithm>

namespace parley::chat {
namespace {

constexpr std::int64_t kRetentionDay_ms = 24LL * 3600 * 1000;
constexpr std::int64_t kRetentionPassInterval_ms = 4LL * 3600 * 1000;
// The retention clock follows wall time, but runs at most this many times as fast as cluster time. So if the
// wall clock jumps ahead, messages do not suddenly expire. The factor must exceed 1, because cluster time
// stands still while the cluster is down, and the retention clock has to catch up with wall time afterwards.
constexpr std::int64_t kMaxRetentionClockSpeed = 2;

}  // namespace

std::optional<std::uint32_t> RetentionTable::own_days(RoomId room) {
  return sql_.first<std::uint32_t>("SELECT days FROM retention WHERE room = ?", room);
}

std::uint32_t RetentionTable::days_for(ConversationId conversation) {
  return own_days(conversation).or_else([this] { return own_days({}); }).value_or(0);
}

void RetentionTable::set_days(RoomId room, std::optional<std::uint64_t> days) {
  if (days) {
    sql_.execute("INSERT OR REPLACE INTO retention VALUES (?, ?)", room, *days);
  } else {
    sql_.execute("DELETE FROM retention WHERE room = ?", room);
  }
  if (!has_limited_period()) {
    clear_cache();
    sql_.execute("DELETE FROM retention_clock WHERE id = 1");
  }
}

RoomId RetentionTable::next_limited_room(RoomId after) {
  return sql_.first<RoomId>("SELECT room FROM retention WHERE room > ? AND days > 0 ORDER BY room", after)
      .value_or(RoomId());
}

std::vector<RoomRetention> RetentionTable::visible_to(AccountId viewer, RoomId after, std::size_t limit) {
  return sql_.all<RoomRetention>(
      "SELECT id, name, days FROM retention CROSS JOIN room ON id = retention.room WHERE retention.room > ?1 "
      "AND (?2 = 0 OR NOT by_invitation OR EXISTS (SELECT 1 FROM seat WHERE seat.room = id AND account = "
      "?2)) ORDER BY retention.room LIMIT ?3",
      after, viewer, limit);
}

void RetentionTable::schedule_pass(std::int64_t now_ms, std::int64_t unix_ms) {
  if (has_limited_period()) {
    Clock value = clock().value_or(Clock{.unix_ms = unix_ms, .at_ms = now_ms});
    value.next_pass_ms = now_ms;
    put_clock(value);
  }
}

std::optional<std::int64_t> RetentionTable::next_pass_ms() {
  return clock().transform([](const Clock& value) { return value.next_pass_ms; });
}

void RetentionTable::begin_pass(const Timestamp& now, Position position) {
  const Clock before = *clock();
  const std::int64_t unix_ms =
      std::clamp(now.wall_unix_ms, before.unix_ms,
                 before.unix_ms + kMaxRetentionClockSpeed * (now.cluster_time_ms - before.at_ms));
  put_clock({unix_ms, now.cluster_time_ms, now.cluster_time_ms + kRetentionPassInterval_ms});
  // Record that all messages before `position` were sent on or before this day. Take the day from the later
  // of the retention clock and wall time, because a day that is too early would expire messages too soon.
  sql_.execute("INSERT OR REPLACE INTO retention_mark VALUES (?, ?)",
               std::max(unix_ms, now.wall_unix_ms) / kRetentionDay_ms, position);
}

std::optional<ExpiryBounds> RetentionTable::expiry_bounds(ConversationId conversation,
                                                          std::int64_t wall_unix_ms) {
  const std::uint32_t days = days_for(conversation);
  if (days == 0) {
    return std::nullopt;
  }
  const std::int64_t unix_ms = std::min(clock()->unix_ms, wall_unix_ms) - days * kRetentionDay_ms;
  const auto marked = sql_.first<MessageId>(
      "SELECT position FROM retention_mark WHERE day < ? ORDER BY day DESC", unix_ms / kRetentionDay_ms);
  return ExpiryBounds{unix_ms, marked.value_or(MessageId())};
}

bool RetentionTable::has_limited_period() { return days_for({}) > 0 || !next_limited_room({}).is_none(); }

std::optional<RetentionTable::Clock> RetentionTable::clock() {
  if (!clock_) {
    clock_.emplace(
        sql_.first<Clock>("SELECT unix_ms, at_ms, next_pass_ms FROM retention_clock WHERE id = 1"));
  }
  return *clock_;
}

void RetentionTable::put_clock(const Clock& value) {
  clear_cache();
  sql_.execute("INSERT OR REPLACE INTO retention_clock VALUES (1, ?, ?, ?)", value.unix_ms, value.at_ms,
               value.next_pass_ms);
}

}  // namespace parley::chat
