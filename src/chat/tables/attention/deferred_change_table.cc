#include "chat/tables/attention/deferred_change_table.h"

namespace parley::chat {

bool DeferredChangeTable::is_empty() {
  if (!is_empty_) {
    is_empty_ = !first_after(RoomId()).has_value();
  }
  return *is_empty_;
}

bool DeferredChangeTable::has_change_of(MessageId message) {
  return !is_empty() &&
         sql_.first<int>("SELECT 1 FROM deferred_change WHERE message = ?", message).has_value();
}

std::optional<DeferredChange> DeferredChangeTable::first_after(RoomId room) {
  return sql_.first<DeferredChange>(
      "SELECT * FROM deferred_change WHERE room > ? ORDER BY room, position, audience", room);
}

void DeferredChangeTable::put(const DeferredChange& change) {
  sql_.execute("INSERT OR REPLACE INTO deferred_change VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", change.room,
               change.position, change.audience, change.message, change.cursor, change.old_quoted,
               change.new_quoted, SqlBlob{change.old_mentions}, SqlBlob{change.new_mentions});
  clear_cache();
}

void DeferredChangeTable::erase(const DeferredChange& change) {
  sql_.execute("DELETE FROM deferred_change WHERE room = ? AND position = ? AND audience = ?", change.room,
               change.position, change.audience);
  clear_cache();
}

ItemPace DeferredChangeTable::pace() {
  return sql_.first<ItemPace>("SELECT second, spent, last_room FROM item_pace WHERE id = 1")
      .value_or(ItemPace{});
}

void DeferredChangeTable::set_pace(const ItemPace& pace) {
  sql_.execute("INSERT OR REPLACE INTO item_pace VALUES (1, ?, ?, ?)", pace.second, pace.spent,
               pace.last_room);
}

}  // namespace parley::chat
