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
  // Makes the member follow from `read_up_to` on, unless it already follows. Returns nullopt, and changes
  // nothing, if the thread has too many followers.
  std::optional<FollowerRow> follow(const MembershipKey& member, MessageId read_up_to);
  // Like follow(), but returns nullopt, and changes nothing, if the member follows or has unfollowed.
  std::optional<FollowerRow> follow_automatically(const MembershipKey& member, MessageId read_up_to);
  // Returns whether the member followed the thread.
  bool unfollow(const MembershipKey& member);

  // Makes the sender follow, and makes the thread unread for the other followers or defers that. Reads only
  // the followers for whom the thread is not unread already.
  void on_reply(const MembershipKey& sender, MessageId reply);
  // Makes the thread unread for the follower if it has an unread reply after `after`.
  void catch_up(const FollowerRow& follower, MessageId after);
  // Advances the read position to the newest reply up to `up_to`. Returns whether anything changed.
  bool mark_read(FollowerRow follower, MessageId up_to);
  // Moves the read position back to just before `reply`.
  void mark_unread(FollowerRow follower, MessageId reply);

 private:
  // False if the row belongs to an earlier membership.
  [[nodiscard]] bool is_member(const FollowerRow& follower);
  void make_unread(FollowerRow follower, MessageId reply);

  Store& store_;
  const FormatLimits& limits_;
  ActivityItems items_;
  MessageId thread_;
};

}  // namespace parley::chat
