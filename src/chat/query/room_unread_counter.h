// RoomUnreadCounter counts the unread messages of a room's member. Private to src/chat.
//
// A member's own messages do not count as unread, so counting requires the sender of each message. No
// database index contains the sender. Without a cache, counting would therefore read one table row for each
// unread message, up to the limit of 1,000 (kMaxUnreadCounted) in each room.
//
// This class caches the ids and senders of a room's newest messages. A message never changes its sender, so
// the cache stays valid from one read snapshot to the next. The cache is discarded when messages are erased,
// which is rare. All members of the room share the cache.
//
// Each Reader has two RoomUnreadCounters: one for the messages that appear in a room itself (kRoomLane), and
// one for thread-only replies (kThreadLane).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/limits.h"
#include "chat/model/bounded_cache.h"
#include "chat/model/room_types.h"
#include "chat/tables/message_table.h"

namespace parley::chat {

class RoomUnreadCounter {
 public:
  explicit RoomUnreadCounter(Lane lane = kRoomLane) : lane_(lane) {}

  // Discards the cache if messages have been erased since the last call. Pass ErasureTable::version().
  void set_erasure_version(Position version) {
    if (version != erasure_version_) {
      erasure_version_ = version;
      windows_.clear();
    }
  }

  // Returns the lane's messages after `membership.read_up_to`, newest first, and at most kMaxUnreadCounted.
  // `last` is the lane's last message in the current read snapshot. The result is valid until the next call.
  [[nodiscard]] std::span<const MessageSender> unread(MessageTable& messages,
                                                      const RoomMembership& membership, MessageId last);

  // Returns the unread count of `account`. `in_room` and `in_threads` are the results of unread() for the
  // room's two lanes. This function merges the two lists and takes the newest kMaxUnreadCounted messages. It
  // returns how many of those messages were sent by other accounts.
  [[nodiscard]] static std::uint32_t count(AccountId account, std::span<const MessageSender> in_room,
                                           std::span<const MessageSender> in_threads);

 private:
  // The cached messages of one room: those with an id in (after, last]. If that range holds more than
  // kMaxUnreadCounted messages, only that many of the newest are kept.
  struct Window {
    MessageId after;
    MessageId last;
    std::vector<MessageSender> newest_first;
  };

  [[nodiscard]] Window& window_of(RoomId room, MessageId last);

  Lane lane_;
  Position erasure_version_;
  // The cached newest messages of each room. The cache can hold all rooms that one account may be in. A full
  // Window takes 16 kB.
  BoundedCache<RoomId, std::shared_ptr<Window>> windows_{base::kMaxRoomsPerAccount};
};

}  // namespace parley::chat
