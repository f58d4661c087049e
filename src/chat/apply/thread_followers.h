// ThreadFollowers changes who follows one thread in a room, and keeps the followers' read positions and
// activity items consistent.
// Private to chat, and used only on the apply thread.
#pragma once

#include <optional>

#include "chat/apply/activity_items.h"

namespace parley::chat {

class ThreadFollowers {
 public:
  ThreadFollowers(Store& store, const FormatLimits& limits, MessageId thread)
      : store_(store), limits_(limits), items_(store, limits), thread_(thread) {}

  // Returns nullopt unless the member follows the thread.
  [[nodiscard]] std::optional<FollowerRow> find(const MembershipKey& member);
  // Makes the member follow the thread with the read position `read_up_to`, and returns its row. An existing
  // follower stays unchanged. Returns nullopt, and changes nothing, if the thread has too many followers.
  std::optional<FollowerRow> follow(const MembershipKey& member, MessageId read_up_to);
  // Like follow(), but respects the member's earlier choice: if the member already follows the thread or has
  // unfollowed it, changes nothing and returns nullopt.
  std::optional<FollowerRow> follow_automatically(const MembershipKey& member, MessageId read_up_to);
  // Makes the member unfollow the thread, and erases its item for the thread. Returns whether the member was
  // a follower.
  bool unfollow(const MembershipKey& member);

  // Calls follow() for the sender of a new reply, and makes the thread unread for the other followers. If
  // updating the followers would exceed the item budget, queues a deferred change for them instead. Followers
  // for whom the thread is already unread need no update, so their rows are not read.
  void on_reply(const MembershipKey& sender, MessageId reply);
  // Makes the thread unread for the follower if another account has sent a reply whose id is above both
  // `after` and the follower's read position. Returns false, and changes nothing, if there is no such reply
  // or the follower has left the room.
  bool catch_up(const FollowerRow& follower, MessageId after);
  // Advances the follower's read position to the newest reply whose id is at most `up_to`. Marks the thread
  // as read for the follower if no unread reply from someone else remains. Returns whether anything changed.
  bool mark_read(FollowerRow follower, MessageId up_to);
  // Moves the read position back to just before `reply`, and makes the thread unread for the follower.
  void mark_unread(FollowerRow follower, MessageId reply);

 private:
  // Whether the follower is still a member of the room. Returns false if the account has left the room since
  // the follower row was created, even if it has joined again.
  [[nodiscard]] bool is_member(const FollowerRow& follower);
  void make_unread(FollowerRow follower, MessageId reply);

  Store& store_;
  const FormatLimits& limits_;
  ActivityItems items_;
  MessageId thread_;
};

}  // namespace parley::chat
