#include "chat/apply/activity_items.h"

#include <algorithm>
#include <cstdint>

#include "chat/apply/row_budget.h"

namespace parley::chat {

std::optional<ActivityRow> ActivityItems::find(const MembershipKey& member, MessageId message,
                                               bool is_thread) {
  const auto item = store_.activity.find(member.account, message, is_thread);
  return item && item->joined_at == member.joined_at ? item : std::nullopt;
}

void ActivityItems::put_unread(const MembershipKey& member, MessageId message, ActivityKind kind,
                               Position order) {
  put(member, message, kind, order, true);
}

void ActivityItems::put_read(const MembershipKey& member, MessageId message, ActivityKind kind,
                             Position order) {
  put(member, message, kind, order, false);
}

void ActivityItems::put(const MembershipKey& member, MessageId message, ActivityKind kind, Position order,
                        bool is_unread) {
  const bool is_thread = kind == ActivityKind::thread;
  const ActivityRow item{member.account, order,       is_thread,        message,
                         kind,           member.room, member.joined_at, is_unread};
  const auto stored = store_.activity.find(member.account, message, is_thread);
  if (store_.activity.replace(stored, item) <= limits_.max_activity_items || stored) {
    return;
  }
  if (const auto evicted = store_.activity.oldest_read(member.account).or_else([&] {
        return store_.activity.oldest_unread_beyond(member, limits_.unread_items_kept_per_room);
      })) {
    erase(*evicted);
  }
}

bool ActivityItems::set_unread(const ActivityRow& item, bool is_unread) {
  if (item.is_unread == is_unread) {
    return false;
  }
  ActivityRow changed = item;
  changed.is_unread = is_unread;
  store_.activity.replace(item, changed);
  return true;
}

void ActivityItems::set_kind(const ActivityRow& item, ActivityKind kind) {
  ActivityRow changed = item;
  changed.kind = kind;
  store_.activity.replace(item, changed);
}

void ActivityItems::erase(const ActivityRow& item) {
  store_.activity.replace(item, std::nullopt);
  if (!item.is_thread || !item.is_unread) {
    return;
  }
  // Clear the follower's unread flag together with the item. A new reply creates no item for a follower whose
  // flag is set, so the follower would otherwise never be notified again.
  if (auto follower = store_.threads.find_follower(item.message, item.account);
      follower && follower->joined_at == item.joined_at) {
    follower->is_unread = false;
    store_.threads.update_follower(*follower);
  }
}

ItemPace ActivityItems::current_pace() {
  constexpr std::int64_t kSecond_ms = 1'000;
  const std::int64_t second = store_.state_row.timestamp.cluster_time_ms / kSecond_ms;
  const ItemPace pace = store_.deferred_changes.pace();
  return pace.second == second ? pace : ItemPace{.second = second, .last_room = pace.last_room};
}

std::size_t ActivityItems::allowance() {
  return std::max(limits_.max_items_outside_budget,
                  spend(limits_.item_budget_per_second, current_pace().spent));
}

bool ActivityItems::try_charge(std::size_t count) {
  if (count <= limits_.max_items_outside_budget) {
    return true;
  }
  ItemPace pace = current_pace();
  if (pace.spent >= limits_.item_budget_per_second) {
    return false;
  }
  pace.spent += count;
  store_.deferred_changes.set_pace(pace);
  return pace.spent <= limits_.item_budget_per_second;
}

}  // namespace parley::chat
