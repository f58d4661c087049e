// ActivityItems creates, changes and erases activity items, and keeps each account within its limit of items.
// Private to chat, and used only on the apply thread.
#pragma once

#include <optional>

#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

class ActivityItems {
 public:
  ActivityItems(Store& store, const FormatLimits& limits) : store_(store), limits_(limits) {}

  // Ignores an item that belongs to an earlier membership.
  [[nodiscard]] std::optional<ActivityRow> find(const MembershipKey& member, MessageId message,
                                                bool is_thread);
  // Gives the member an unread item in place of any existing item for the message or thread. Erases the
  // account's oldest item if the account then has too many.
  void put_unread(const MembershipKey& member, MessageId message, ActivityKind kind, Position order);
  // Returns whether the item changed.
  bool set_unread(const ActivityRow& item, bool is_unread);
  void set_kind(const ActivityRow& item, ActivityKind kind);
  void erase(const ActivityRow& item);

 private:
  Store& store_;
  const FormatLimits& limits_;
};

}  // namespace parley::chat
