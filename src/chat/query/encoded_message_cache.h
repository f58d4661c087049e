// EncodedMessageCache keeps recently listed messages in their wire format, and shares them among all viewers
// (docs/state-machine.md, "The caches of readers"). It does not decide who may see a message: its caller
// selects the messages.
//
// Three kinds of viewer need something other than the shared encoding:
// - The author also gets the message's request id, so the cache stores that id separately.
// - An account that has reacted to the message gets a newly built encoding.
// - If the message contains a quote, an account that may not see the quoted message also gets a newly built
//   encoding.
//
// Private to src/chat. Not thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/query/message_page_writer.h"
#include "chat/tables/store.h"

namespace parley::chat {

class EncodedMessageCache {
 public:
  // Whether a message that is not cached yet should be added.
  enum class OnMiss : std::uint8_t { add, bypass };

  // Encodes the message as `viewer` sees it, and passes the result to `writer`. Returns the message's
  // Message::size_bytes().
  std::size_t write(Store& store, MessageId id, AccountId viewer, OnMiss on_miss, MessagePageWriter& writer);

  // Call this when a row of the message has changed. It also invalidates the messages that quote this one.
  void invalidate(MessageId id);
  void clear();

 private:
  static constexpr std::size_t kBytesPerGeneration = 8UL * 1024 * 1024;
  static constexpr std::size_t kQuotedPerGeneration = 8'192;

  // What must be checked before a message with quotes or reactions is served from the cache.
  struct Conditions {
    Position encoded_at;
    std::vector<MessageId> quoted;  // The messages that are quoted in the encoding.
    std::vector<AccountId> reacting_accounts;
  };
  struct Entry {
    AccountId sender;
    std::size_t page_bytes = 0;                    // The message's Message::size_bytes().
    std::string bytes;                             // The encoding, followed by the request id.
    std::size_t encoded_bytes = 0;                 // The length of the encoding.
    std::unique_ptr<const Conditions> conditions;  // Null for most messages.
  };
  struct EntryBytes {
    std::size_t operator()(const Entry& entry) const;
  };
  // A message that a cached message quotes.
  struct Quoted {
    MessageLocation location;
    Position unchanged_since;
  };

  [[nodiscard]] bool are_met(const Conditions& conditions, Store& store, AccountId viewer);
  [[nodiscard]] Conditions conditions_of(const MessageDetails& details, Store& store);
  static void write(const Entry& entry, AccountId viewer, MessagePageWriter& writer);

  BoundedCache<MessageId, Entry, std::hash<MessageId>, EntryBytes> entries_{kBytesPerGeneration};
  BoundedCache<MessageId, Quoted> quoted_{kQuotedPerGeneration};
};

}  // namespace parley::chat
