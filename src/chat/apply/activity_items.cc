#include "chat/apply/activity_items.h"

namespace parley::chat {

std::optional<ActivityRow> ActivityItems::find(const MembershipKey& member, MessageId message,
                                               bool is_thread) {
  const auto item = store_.activity.find(member.account, message, is_thread);
  return item && item->joined_at == member.joined_at ? item : std::nullopt;
}

void ActivityItems::put_unread(const MembershipKey& member, MessageId message, ActivityKind kind,
                               Position order) {
  const bool is_thread = kind == ActivityKind::thread;
  const ActivityRow item{member.account, order,       is_thread,        message,
                         kind,           member.room, member.joined_at, true};
  const std::size_t total =
      store_.activity.replace(store_.activity.find(member.account, message, is_thread), item);
  if (total > limits_.max_activity_items) {
    erase(*store_.activity.oldest(member.account));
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
  // A reply skips the followers that are marked as unread, so the mark must not outlast the item.
  if (auto follower = store_.threads.find_follower(item.message, item.account);
      follower && follower->joined_at == item.joined_at) {
    follower->is_unread = false;
    store_.threads.update_follower(*follower);
  }
}

}  // namespace parley::chat
