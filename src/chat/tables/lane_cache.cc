#include "chat/tables/lane_cache.h"

#include <algorithm>
#include <iterator>

#include "chat/tables/message_table.h"

namespace parley::chat {

std::optional<MessageId> LaneCache::last_below(ConversationId conversation, Lane lane, MessageId bound) {
  const Window* const window = windows_.find({conversation, lane});
  if (window == nullptr) {
    return std::nullopt;
  }
  const auto not_below = std::ranges::lower_bound(window->ascending, bound);
  if (not_below != window->ascending.begin()) {
    return *std::prev(not_below);
  }
  return window->lowest.is_none() ? std::optional(MessageId()) : std::nullopt;
}

void LaneCache::add_last_below(ConversationId conversation, Lane lane, MessageId bound, MessageId found) {
  const Key key{conversation, lane};
  if (bound == kMaxMessageId) {
    windows_.put(key, {.lowest = bound});
  }
  Window* const window = windows_.peek(key);
  if (window == nullptr || bound < window->lowest || window->ascending.size() == kMaxIdsPerLane) {
    return;
  }
  window->lowest = found;
  if (!found.is_none()) {
    window->ascending.insert(window->ascending.begin(), found);
  }
}

std::optional<Lane> LaneCache::highest_lane(ConversationId conversation) {
  const Lane* const lane = highest_lanes_.find(conversation);
  return lane != nullptr ? std::optional(*lane) : std::nullopt;
}

void LaneCache::apply(const LaneChange& change) {
  const auto& [id, conversation, lane] = change.location;
  if (Lane* const highest = highest_lanes_.peek(conversation)) {
    if (change.is_added) {
      *highest = std::max(*highest, lane);
    } else if (lane == *highest) {
      highest_lanes_.erase(conversation);  // The lane may have become empty.
    }
  }
  Window* const window = windows_.peek({conversation, lane});
  if (window == nullptr || id < window->lowest) {
    return;
  }
  std::vector<MessageId>& ids = window->ascending;
  if (!change.is_added) {
    std::erase(ids, id);
    return;
  }
  if (ids.size() == kMaxIdsPerLane) {
    window->lowest = ids.front().next();
    ids.erase(ids.begin());
  }
  if (id >= window->lowest) {
    ids.insert(std::ranges::lower_bound(ids, id), id);
  }
}

void LaneCache::clear() {
  windows_.clear();
  highest_lanes_.clear();
}

}  // namespace parley::chat
