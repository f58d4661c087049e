// Adds replies to threads, and applies FollowThread and MarkThreadRead.
#include <algorithm>
#include <utility>

#include "chat/apply/command_executor.h"
#include "chat/apply/thread_followers.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {

std::optional<MessageRow> CommandExecutor::find_thread_for(const SendMessage& command,
                                                           ConversationId conversation) {
  auto named = store_.messages.find(command.thread);
  if (!named || named->location.conversation != conversation) {
    return std::nullopt;
  }
  const AccountId sender = command.principal.account;
  const RoomMemberList members =
      is_room_lane(named->location.lane) ? store_.rooms.member_list(conversation) : RoomMemberList();
  if (members ? !store_.threads.is_visible(command.thread, find_room_member(members, sender)->visible_after)
              : !can_see(store_, sender, named->location)) {
    return std::nullopt;
  }
  // If `command.thread` is a reply, return the first message of that reply's thread. thread_of() runs a
  // query, so skip it if the cached summary shows that the message has replies: such a message is never a
  // reply itself.
  const bool has_replies = store_.threads.find(command.thread).reply_count > 0;
  const MessageId thread = has_replies ? MessageId() : store_.threads.thread_of(command.thread);
  return thread.is_none() ? std::move(named) : store_.messages.find(thread);
}

void CommandExecutor::add_to_thread(const MessageRow& first, const Addressees& reply) {
  const MessageId thread = first.location.id;
  const bool is_first_reply = store_.threads.add_reply(thread, reply.message.id, reply.sender);
  // Give the first message a details row, because queries read a thread's summary only if that row exists.
  if (is_first_reply && !store_.details.find(thread)) {
    store_.details.put({.message = thread});
  }
  if (!is_room_lane(reply.message.lane)) {
    return;
  }
  const RoomId room = reply.message.conversation;
  ThreadFollowers followers(store_, limits_, thread);
  const RoomMemberList members = store_.rooms.member_list(room);
  const MembershipKey sender = membership_key(room, *find_room_member(members, reply.sender));
  std::vector<AccountId> new_followers;
  if (is_first_reply) {
    new_followers = {first.sender};
  } else if (first.is_imported() && store_.threads.find(thread).follower_count == 0) {
    // An imported thread has no followers. With this new reply, the thread's recorded participants and the
    // author of its first message become followers.
    new_followers = decode_ids<AccountId>(store_.threads.find(thread).participants);
    new_followers.push_back(first.sender);
  }
  for (const AccountId account : new_followers) {
    if (const RoomMember* const member = find_room_member(members, account)) {
      followers.follow(sender, reply.message.id);
      followers.follow_automatically(membership_key(room, *member), MessageId(reply.message.id.value() - 1));
    }
  }
  followers.on_reply(sender, reply.message.id);
}

std::optional<RoomMembership> CommandExecutor::membership_for_thread(MessageId thread, AccountId account) {
  const auto location = store_.messages.location(thread);
  const auto membership =
      location ? store_.rooms.find_membership(location->conversation, account) : std::nullopt;
  return membership && store_.threads.is_visible(thread, membership->visible_after) ? membership
                                                                                    : std::nullopt;
}

CommandResult CommandExecutor::apply(const FollowThread& command) {
  const MessageId thread = store_.threads.first_message_for(command.thread);
  const auto membership = membership_for_thread(thread, command.principal.account);
  if (!membership) {
    return refuse(Verdict::no_such_message);
  }
  ThreadFollowers followers(store_, limits_, thread);
  const MembershipKey member = membership_key(*membership);
  if (command.remove ? !followers.unfollow(member) : followers.find(member).has_value()) {
    return done(member.account);
  }
  if (!command.remove &&
      !followers.follow(member, std::max(thread, store_.threads.find(thread).last_reply))) {
    return refuse(Verdict::too_many_followers);
  }
  if (!command.remove && has_format(StateFormat::v6_cluster_records)) {
    ActivityItems(store_, limits_).put_read(member, thread, ActivityKind::thread, position_);
  }
  return done(command, PersonalChange{PersonalChangeKind::thread, member.room, thread});
}

CommandResult CommandExecutor::apply(const MarkThreadRead& command) {
  const MessageId thread = store_.threads.first_message_for(command.thread);
  const auto membership = membership_for_thread(thread, command.principal.account);
  ThreadFollowers followers(store_, limits_, thread);
  const auto follower = membership ? followers.find(membership_key(*membership)) : std::nullopt;
  const MessageId now(position_.value());
  if (!follower ||
      !followers.mark_read(*follower, command.up_to.is_none() ? now : std::min(command.up_to, now))) {
    return done(command.principal.account);
  }
  return done(command, PersonalChange{PersonalChangeKind::thread, follower->room, thread});
}

}  // namespace parley::chat
