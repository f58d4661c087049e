// Applies MarkActivityRead and MarkUnread.
#include <algorithm>

#include "chat/apply/activity_items.h"
#include "chat/apply/command_executor.h"
#include "chat/apply/thread_followers.h"

namespace parley::chat {
namespace {

// Marks a thread's replies up to `up_to` as read. If another account has replied after `up_to`, the thread's
// item stays unread and moves to that reply's position, because the client may not have shown the reply yet.
void mark_thread_item_read(Store& store, const FormatLimits& limits, const ActivityRow& item,
                           MessageId up_to) {
  ActivityItems items(store, limits);
  ThreadFollowers followers(store, limits, item.message);
  const MembershipKey member{item.room, item.account, item.joined_at};
  const auto follower = followers.find(member);
  if (!follower) {
    // The account no longer follows the thread, because it has left the room since it got the item.
    items.erase(item);
    return;
  }
  followers.mark_read(*follower, up_to);
  const auto later =
      store.threads.replies_from_others(item.message, item.account, std::max(up_to, follower->read_up_to), 1);
  if (!later.empty()) {
    items.put_unread(member, item.message, ActivityKind::thread, Position(later.front().value()));
  }
}

}  // namespace

CommandResult CommandExecutor::apply(const MarkActivityRead& command) {
  const AccountId account = command.principal.account;
  ActivityItems items(store_, limits_);
  bool has_changed = false;
  for (const MessageId id : command.message_ids) {
    if (const auto item = store_.activity.find(account, id, false)) {
      has_changed = items.set_unread(*item, false) || has_changed;
    }
  }
  const MessageId up_to = std::min(command.up_to, MessageId(position_.value()));
  auto unread = store_.activity.oldest_unread(account, Position(up_to.value()), kMaxItemsMarkedAtOnce + 1);
  const bool has_more = unread.size() > kMaxItemsMarkedAtOnce;
  unread.resize(std::min(unread.size(), kMaxItemsMarkedAtOnce));
  for (const ActivityRow& item : unread) {
    if (item.is_thread) {
      mark_thread_item_read(store_, limits_, item, up_to);
    } else {
      items.set_unread(item, false);
    }
  }
  CommandResult result = has_changed || !unread.empty()
                             ? done(command, PersonalChange{PersonalChangeKind::activity_read})
                             : done(account);
  result.has_more = has_more;
  return result;
}

CommandResult CommandExecutor::apply(const MarkUnread& command) {
  const AccountId account = command.principal.account;
  const auto location = store_.messages.location(command.message);
  if (!location || !can_see(store_, account, *location)) {
    return refuse(Verdict::no_such_message);
  }
  const ChangeResult changed = is_room_lane(location->lane) ? mark_unread_in_room(account, *location)
                                                            : mark_direct_message_unread(account, *location);
  if (!changed || !*changed) {
    return changed ? done(account) : refuse(changed.error());
  }
  return done(command,
              PersonalChange{PersonalChangeKind::marked_unread, location->conversation, location->id});
}

CommandExecutor::ChangeResult CommandExecutor::mark_direct_message_unread(AccountId account,
                                                                          const MessageLocation& location) {
  const AccountPair pair = *store_.conversations.members(location.conversation);
  if (pair.is_self() || recipient_in(pair, location.lane) != account || (location.lane & kLaneRead) == 0) {
    return false;
  }
  store_.messages.move_to_lane(location, location.lane & ~kLaneRead);
  return true;
}

CommandExecutor::ChangeResult CommandExecutor::mark_unread_in_room(AccountId account,
                                                                   const MessageLocation& location) {
  RoomMembership membership = *store_.rooms.find_membership(location.conversation, account);
  const MessageId just_before(location.id.value() - 1);
  bool has_changed = false;
  if (location.lane == kRoomLane) {
    has_changed = membership.read_up_to > just_before;
    membership.read_up_to = std::min(membership.read_up_to, just_before);
    store_.rooms.update_membership(membership);
  } else {
    ThreadFollowers followers(store_, limits_, store_.threads.thread_of(location.id));
    const auto follower = followers.follow(membership_key(membership), just_before);
    if (!follower) {
      return std::unexpected(Verdict::too_many_followers);
    }
    has_changed = !follower->is_unread || follower->read_up_to > just_before;
    followers.mark_unread(*follower, location.id);
  }
  ActivityItems items(store_, limits_);
  const auto item = items.find(membership_key(membership), location.id, false);
  return (item && items.set_unread(*item, true)) || has_changed;
}

}  // namespace parley::chat
