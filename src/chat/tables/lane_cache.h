// LaneCache holds the newest message ids of recently listed lanes (chat/model/lanes.h), so that finding the
// newest messages of such a lane needs no SQL statement. MessageTable fills it with the results of its
// queries, and the Reader keeps it current by applying the changes in the ChangeJournal.
//
// Private to src/chat. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/model/change_journal.h"
#include "chat/model/lanes.h"

namespace parley::chat {

class LaneCache {
 public:
  // Returns the lane's highest id below `bound`, or the id zero (none) if the lane has no such message.
  // Returns nullopt if the answer is not cached.
  [[nodiscard]] std::optional<MessageId> last_below(ConversationId conversation, Lane lane, MessageId bound);
  // Call this after last_below() has returned nullopt, with SQLite's answer as `found`. The answer is cached
  // only if that leaves no gap in the lane's cached ids.
  void add_last_below(ConversationId conversation, Lane lane, MessageId bound, MessageId found);

  // Returns nullopt if the answer is not cached.
  [[nodiscard]] std::optional<Lane> highest_lane(ConversationId conversation);
  void add_highest_lane(ConversationId conversation, Lane lane) { highest_lanes_.put(conversation, lane); }

  void apply(const LaneChange& change);
  void clear();

 private:
  static constexpr std::size_t kMaxIdsPerLane = 64;  // Enough for a page of the default size.
  // Enough for about 1,000 direct conversations. Listing the messages of a direct conversation typically adds
  // eight lanes to the cache.
  static constexpr std::size_t kLanesPerGeneration = 8'192;

  struct Key {
    ConversationId conversation;
    Lane lane = 0;
    bool operator==(const Key&) const = default;
  };
  struct KeyHash {
    std::size_t operator()(const Key& key) const noexcept {
      return (key.conversation.value() << 8U) ^ static_cast<std::size_t>(key.lane);
    }
  };
  // The cached part of one lane: all its message ids from `lowest` upwards. If `lowest` is none, this is the
  // whole lane.
  struct Window {
    MessageId lowest;
    std::vector<MessageId> ascending;
  };

  BoundedCache<Key, Window, KeyHash> windows_{kLanesPerGeneration};
  BoundedCache<ConversationId, Lane> highest_lanes_{kLanesPerGeneration};
};

}  // namespace parley::chat
