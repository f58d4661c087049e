// RetentionTable holds the retention periods, and the clock by which messages expire ("Retention" in
// docs/state-machine.md).
//
// The SQL tables that this class uses for retention exist from state format 9 on. Private to chat, and used
// only on the thread that owns the Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "chat/model/erasure_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// A message has expired if its send time and the time in its request id are both before `unix_ms`. It has
// also expired if its id is below `id`. With the default values, no message has expired.
struct ExpiryBounds {
  std::int64_t unix_ms = INT64_MIN;
  MessageId id;  // Lets a message expire even if a wrong clock dated it in the future.
};

class RetentionTable {
 public:
  RetentionTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v9_logins_and_erasure) {}
  void clear_cache() { clock_.reset(); }

  // The next three functions read and write a retention period, in days. A period of 0 means that messages
  // are kept forever. To access the period of the whole chat, pass the id zero (none) for `room` or
  // `conversation`.
  [[nodiscard]] std::optional<std::uint32_t> own_days(RoomId room);
  // Returns the conversation's own period, or else the chat's.
  [[nodiscard]] std::uint32_t days_for(ConversationId conversation);
  // Sets or, with nullopt, removes the period. Stops the retention clock if everything is now kept forever.
  void set_days(RoomId room, std::optional<std::uint64_t> days);
  // Returns the first room after `after` that has a limited period of its own, or none.
  [[nodiscard]] RoomId next_limited_room(RoomId after);
  [[nodiscard]] std::vector<RoomRetention> visible_to(AccountId viewer, RoomId after, std::size_t limit);

  // Schedules a retention pass (a scan for expired messages) for the cluster time `now_ms`, unless all
  // messages are kept forever. If the retention clock is stopped, starts it at `unix_ms`.
  void schedule_pass(std::int64_t now_ms, std::int64_t unix_ms);
  // Returns the cluster time of the next pass, or nullopt if the clock is stopped. The result is cached.
  [[nodiscard]] std::optional<std::int64_t> next_pass_ms();
  // Advances the clock, which must be running, and schedules the following pass.
  void begin_pass(const Timestamp& now, Position position);
  // Returns nullopt if the conversation's messages are kept forever.
  [[nodiscard]] std::optional<ExpiryBounds> expiry_bounds(ConversationId conversation,
                                                          std::int64_t wall_unix_ms);

 private:
  struct Clock {
    std::int64_t unix_ms = 0;
    std::int64_t at_ms = 0;  // The cluster time at which the clock showed `unix_ms`.
    std::int64_t next_pass_ms = 0;
  };

  [[nodiscard]] bool has_limited_period();
  [[nodiscard]] std::optional<Clock> clock();
  void put_clock(const Clock& value);

  Statements sql_;
  std::optional<std::optional<Clock>> clock_;
};

}  // namespace parley::chat
