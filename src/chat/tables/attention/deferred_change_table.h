// DeferredChangeTable queues the sends, edits and retractions whose effect on activity items is left to Sweep
// commands, and holds the counters that pace this work. The tables exist from state format 5 on. Private to
// chat, and used only on the thread that owns the Store.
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
  individuals = 2,    // The accounts that the old or new version quotes, or mentions by name or with @here.
  everyone_else = 3,  // The remaining members, if @all was added or removed.
};

struct DeferredChange {
  RoomId room;
  Position position;  // The position of the send, edit or retraction.
  ChangeAudience audience{};
  MessageId message;
  AccountId cursor;  // The last account that was handled.
  AccountId old_quoted;
  AccountId new_quoted;
  std::string old_mentions;  // Both are encoded by StoredMentions::encode(), or empty.
  std::string new_mentions;
};

struct ItemPace {
  std::int64_t second = 0;  // The second of cluster time that `spent` refers to.
  std::size_t spent = 0;    // How much of FormatLimits::item_budget_per_second commands have requested.
  RoomId last_room;         // The room of the deferred change that a Sweep worked on last.
};

class DeferredChangeTable {
 public:
  DeferredChangeTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::fifth) {}
  void clear_cache() { is_empty_.reset(); }

  [[nodiscard]] bool is_empty();  // The result is cached.
  [[nodiscard]] bool has_change_of(MessageId message);
  // Returns the oldest change of the next room after `room` that has one.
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
