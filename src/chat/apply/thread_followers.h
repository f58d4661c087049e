// ThreadFollowers changes who follows one thread in a room, and keeps the followers' read positions and
// activity items consistent.
// Private to chat, and used only on the apply thread.
#pragma once

#include <optional>
#include <vector>

#include "chat/apply/activity_items.h"

namespace parley::chat {

class ThreadFollowers {
 public:
  ThreadFollowers(Store& store, const FormatLimits& limits, MessageId thread)
      : store_(store), limits_(limits), items_(store, limits), thread_(thread) {}

  // Returns nullopt unless the member follows the thread.
  [[nodiscard]] std::optional<FollowerRow> find(const MembershipKey& member);
  // Makes the member follow from `read_up_to` on, unless it already follows. Returns nullopt, and changes
  // nothing, if the thread has too many followers.
  std::optional<FollowerRow> follow(const MembershipKey& member, MessageId read_up_to);
  // Like follow(), but skips the accounts that have unfollowed or cannot see the thread's first message.
  void follow_automatically(RoomId room, const std::vector<AccountId>& accounts, MessageId read_up_to);
  // Returns whether the member followed the thread.
  bool unfollow(const MembershipKey& member);

  // Makes the thread unread for its followers, except for the reply's sender. Reads only the followers for
  // whom the thread is not unread already.
  void notify(RoomId room, MessageId reply, AccountId sender);
  // Advances the read position to the newest reply up to `up_to`. Returns whether anything changed.
  bool mark_read(FollowerRow follower, MessageId up_to);
  // Moves the read position back to just before `reply`.
  void mark_unread(FollowerRow follower, MessageId reply);

 private:
  void make_unread(FollowerRow follower, MessageId reply);

  Store& store_;
  const FormatLimits& limits_;
  ActivityItems items_;
  MessageId thread_;
};

}  // namespace parley::chat
