#include "chat/query/room_unread_counter.h"

#include <algorithm>
#include <utility>

namespace parley::chat {

std::span<const MessageSender> RoomUnreadCounter::unread(MessageTable& messages,
                                                         const RoomMembership& membership, MessageId last) {
  Window& window = window_of(membership.room, last);
  std::vector<MessageSender>& cached = window.newest_first;
  const auto extend = [](std::vector<MessageSender>& newer, const std::vector<MessageSender>& older) {
    const std::size_t taken = std::min(older.size(), base::kMaxUnreadCounted - newer.size());
    newer.insert(newer.end(), older.begin(), older.begin() + static_cast<std::ptrdiff_t>(taken));
    newer.shrink_to_fit();
  };
  if (last > window.last) {
    auto newer = messages.senders_in_room(membership.room, lane_, window.last, last, base::kMaxUnreadCounted);
    extend(newer, cached);
    cached = std::move(newer);
    window.last = last;
  }
  if (membership.read_up_to < window.after && cached.size() < base::kMaxUnreadCounted) {
    extend(cached, messages.senders_in_room(membership.room, lane_, membership.read_up_to, window.after,
                                            base::kMaxUnreadCounted - cached.size()));
    window.after = membership.read_up_to;
  }
  return {cached.begin(), std::ranges::partition_point(cached, [&membership](const MessageSender& message) {
            return message.id > membership.read_up_to;
          })};
}

std::uint32_t RoomUnreadCounter::count(AccountId account, std::span<const MessageSender> in_room,
                                       std::span<const MessageSender> in_threads) {
  std::uint32_t from_others = 0;
  for (std::size_t left = std::min<std::size_t>(in_room.size() + in_threads.size(), base::kMaxUnreadCounted);
       left > 0; --left) {
    const bool is_room_newer =
        in_threads.empty() || (!in_room.empty() && in_room.front().id > in_threads.front().id);
    std::span<const MessageSender>& lane = is_room_newer ? in_room : in_threads;
    from_others += lane.front().sender != account ? 1U : 0U;
    lane = lane.subspan(1);
  }
  return from_others;
}

RoomUnreadCounter::Window& RoomUnreadCounter::window_of(RoomId room, MessageId last) {
  // A window caches a room's newest messages. After a failed commit, the state can be older than the window,
  // which may then list messages that were rolled back. Such a window is replaced by an empty one.
  if (const auto* const cached = windows_.find(room); cached != nullptr && (*cached)->last <= last) {
    return **cached;
  }
  return *windows_.put(room, std::make_shared<Window>(Window{.after = last, .last = last}));
}

}  // namespace parley::chat
