// ActivityItems creates, changes and erases activity items. It erases old items of an account that has too
// many. It also keeps track of the item budget, which limits how many items all sends, edits and retractions
// together may change in one second. Private to chat, and used only on the apply thread.
#pragma once

#include <cstddef>
#include <optional>

#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

class ActivityItems {
 public:
  ActivityItems(Store& store, const FormatLimits& limits) : store_(store), limits_(limits) {}

  // Returns the member's item for the message or thread. Returns nullopt if there is no item, or if the item
  // dates from before the account last joined the room.
  [[nodiscard]] std::optional<ActivityRow> find(const MembershipKey& member, MessageId message,
                                                bool is_thread);
  // Gives the member an unread item in place of any existing item for the message or thread. If that adds an
  // item and the account then has more than `max_activity_items`, at most one item is erased:
  // - If the account has items that are marked as read, the oldest of those is erased.
  // - Otherwise, if the account has more than `unread_items_kept_per_room` unread items in the new item's
  //   room, the oldest of those is erased.
  // A busy room therefore never displaces another room's unread items.
  void put_unread(const MembershipKey& member, MessageId message, ActivityKind kind, Position order);
  // Like put_unread(), but the item is read, so it never displaces an unread item.
  void put_read(const MembershipKey& member, MessageId message, ActivityKind kind, Position order);
  // Returns whether the item changed.
  bool set_unread(const ActivityRow& item, bool is_unread);
  void set_kind(const ActivityRow& item, ActivityKind kind);
  void erase(const ActivityRow& item);

  // Returns the largest count for which try_charge() would succeed.
  [[nodiscard]] std::size_t allowance();
  // Charges `count` items to this second's item budget. A count of at most `max_items_outside_budget` is free
  // and always succeeds. Returns false if the items do not fit, and the caller must then defer the change.
  //
  // A failure also uses up the rest of the budget, so allowance() drops to `max_items_outside_budget` until
  // the next second. That makes later commands in the same second cheaper. For example, a reply in a thread
  // loads only about allowance() of the thread's followers to decide whether its change must be deferred.
  [[nodiscard]] bool try_charge(std::size_t count);

 private:
  void put(const MembershipKey& member, MessageId message, ActivityKind kind, Position order, bool is_unread);
  [[nodiscard]] ItemPace current_pace();

  Store& store_;
  const FormatLimits& limits_;
};

}  // namespace parley::chat
