// DeferredChangeTable queues the sends, edits and retractions whose effect on activity items is left to Sweep
// commands. It also stores how much of the item budget is spent, and which room a Sweep worked on last. Its
// SQL tables were added in state format 5. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "chat/model/types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// The part of a room's members that a change concerns. The numbers are stored in the state.
enum class ChangeAudience : std::uint8_t {
  followers = 1,      // The followers of the thread in which the message is a new reply.
  individuals = 2,    // The accounts that the message quotes, or mentions by name or with @here, either
                      // before or after the change.
  everyone_else = 3,  // The remaining members, if @all was added or removed.
};

struct DeferredChange {
  RoomId room;
  Position position;  // The position of the send, edit or retraction.
  ChangeAudience audience{};
  MessageId message;
  // The last account that a Sweep has updated for this change. The next Sweep continues after it.
  AccountId cursor;
  AccountId old_quoted;
  AccountId new_quoted;
  // The message's mentions before and after the change, each encoded by StoredMentions::encode(). Both
  // strings are empty if `audience` is `followers`.
  std::string old_mentions;
  std::string new_mentions;
};

struct ItemPace {
  std::int64_t second = 0;  // The second of cluster time that `spent` refers to.
  // The number of activity items that were charged to the item budget in that second. May exceed the budget.
  std::size_t spent = 0;
  RoomId last_room;  // The room of the deferred change that a Sweep worked on last.
};

class DeferredChangeTable {
 public:
  DeferredChangeTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v5_activity) {}
  void clear_cache() { is_empty_.reset(); }

  [[nodiscard]] bool is_empty();  // The result is cached.
  [[nodiscard]] bool has_change_of(MessageId message);
  // Finds the first room with an id above `room` that has deferred changes, and returns its oldest change.
  [[nodiscard]] std::optional<DeferredChange> first_after(RoomId room);
  void put(const DeferredChange& change);
  void erase(const DeferredChange& change);

  [[nodiscard]] ItemPace pace();
  void set_pace(const ItemPace& pace);

 private:
  Statements sql_;
  std::optional<bool> is_empty_;
};

}  // namespace parley::chat
