#include "chat/apply/thread_followers.h"

#include <algorithm>
#include <vector>

namespace parley::chat {

std::optional<FollowerRow> ThreadFollowers::find(const MembershipKey& member) {
  const auto row = store_.threads.find_follower(thread_, member.account);
  return row && row->is_current_for(member.joined_at) ? row : std::nullopt;
}

std::optional<FollowerRow> ThreadFollowers::follow(const MembershipKey& member, MessageId read_up_to) {
  const auto stored = store_.threads.find_follower(thread_, member.account);
  const bool is_counted = stored && stored->is_following;
  if (is_counted && stored->joined_at == member.joined_at) {
    return stored;
  }
  if (!is_counted && store_.threads.find(thread_).follower_count >= limits_.max_followers) {
    return std::nullopt;
  }
  if (stored) {
    store_.threads.erase_follower(*stored);
  }
  const FollowerRow row{thread_, member.account, member.room, member.joined_at, true, false, read_up_to};
  store_.threads.insert_follower(row);
  return row;
}

std::optional<FollowerRow> ThreadFollowers::follow_automatically(const MembershipKey& member,
                                                                 MessageId read_up_to) {
  const auto stored = store_.threads.find_follower(thread_, member.account);
  return stored && stored->joined_at == member.joined_at ? std::nullopt : follow(member, read_up_to);
}

bool ThreadFollowers::unfollow(const MembershipKey& member) {
  const auto stored = store_.threads.find_follower(thread_, member.account);
  if (stored) {
    store_.threads.erase_follower(*stored);
  }
  store_.threads.insert_follower({thread_, member.account, member.room, member.joined_at});
  if (const auto item = items_.find(member, thread_, true)) {
    items_.erase(*item);
  }
  return stored && stored->is_current_for(member.joined_at);
}

void ThreadFollowers::on_reply(const MembershipKey& sender, MessageId reply) {
  // The reply gives an unread activity item to each follower who has read the thread so far. To decide
  // whether those items fit into the item budget, it is enough to load `allowance` + 2 such followers:
  // - `allowance` is the number of items that this command may change.
  // - The first extra row is needed because the result may include the sender, who gets no item.
  // - The second extra row shows whether there are more followers than the allowance covers.
  const auto read_up_to_allowance = [this](std::size_t allowance) {
    return store_.threads.read_followers(thread_, AccountId(), allowance + 2);
  };
  std::vector<FollowerRow> followers = read_up_to_allowance(limits_.max_items_outside_budget);
  if (followers.size() > limits_.max_items_outside_budget + 1) {
    followers = read_up_to_allowance(items_.allowance());
  }
  const auto own = std::ranges::find(followers, sender.account, &FollowerRow::account);
  if (own == followers.end() || own->joined_at != sender.joined_at) {
    follow(sender, reply);
  }
  if (own != followers.end()) {
    followers.erase(own);
  }
  if (!items_.try_charge(followers.size())) {
    store_.deferred_changes.put({sender.room, Position(reply.value()), ChangeAudience::followers, reply});
    return;
  }
  for (const FollowerRow& follower : followers) {
    if (is_member(follower)) {
      make_unread(follower, reply);
    }
  }
}

bool ThreadFollowers::catch_up(const FollowerRow& follower, MessageId after) {
  const auto unread =
      store_.threads.replies_from_others(thread_, follower.account, std::max(after, follower.read_up_to), 1);
  if (unread.empty() || !is_member(follower)) {
    return false;
  }
  make_unread(follower, unread.front());
  return true;
}

bool ThreadFollowers::mark_read(FollowerRow follower, MessageId up_to) {
  const auto newest = store_.threads.replies(thread_, up_to.next(), true, 1);
  const bool advances = !newest.empty() && newest.front() > follower.read_up_to;
  if (advances) {
    follower.read_up_to = newest.front();
  }
  const bool becomes_read =
      follower.is_unread &&
      store_.threads.replies_from_others(thread_, follower.account, follower.read_up_to, 1).empty();
  if (becomes_read) {
    follower.is_unread = false;
    if (const auto item = items_.find(follower.member(), thread_, true)) {
      items_.set_unread(*item, false);
    }
  }
  if (advances || becomes_read) {
    store_.threads.update_follower(follower);
  }
  return advances || becomes_read;
}

void ThreadFollowers::mark_unread(FollowerRow follower, MessageId reply) {
  follower.read_up_to = std::min(follower.read_up_to, MessageId(reply.value() - 1));
  if (follower.is_unread) {
    store_.threads.update_follower(follower);
  } else {
    make_unread(follower, reply);
  }
}

bool ThreadFollowers::is_member(const FollowerRow& follower) {
  const RoomMemberList members = store_.rooms.member_list(follower.room);
  const RoomMember* const member = find_room_member(members, follower.account);
  return member != nullptr && member->joined_at == follower.joined_at;
}

void ThreadFollowers::make_unread(FollowerRow follower, MessageId reply) {
  follower.is_unread = true;
  store_.threads.update_follower(follower);
  items_.put_unread(follower.member(), thread_, ActivityKind::thread, Position(reply.value()));
}

}  // namespace parley::chat
