// ConversationTable stores the direct conversations and their two accounts. Private to chat, and used only on
// the thread that owns the Store.
#pragma once

#include <optional>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/model/lanes.h"
#include "chat/model/types.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

// One of an account's direct conversations. `peer` is the other account in the conversation.
struct DirectConversationRow {
  AccountId peer;
  ConversationId conversation;
};

class ConversationTable {
 public:
  ConversationTable(SQLite::Database& db, std::size_t cache_limit);
  void clear_cache();

  [[nodiscard]] std::optional<ConversationId> find(const AccountPair& pair);
  // Returns nullopt if `id` is not a direct conversation.
  [[nodiscard]] std::optional<AccountPair> members(ConversationId id);
  // Returns up to `limit` of the account's direct conversations, ordered by the id of the other account. Only
  // ids above `after_peer` are included.
  [[nodiscard]] std::vector<DirectConversationRow> of_account(AccountId account, AccountId after_peer,
                                                              std::size_t limit);

  void insert(ConversationId id, const AccountPair& pair);
  void erase(ConversationId id, const AccountPair& pair);

 private:
  struct PairHash {
    std::size_t operator()(const AccountPair& pair) const noexcept {
      return static_cast<std::size_t>((pair.low.value() * 0x9e3779b97f4a7c15U) ^ pair.high.value());
    }
  };
  PreparedStatement find_;
  PreparedStatement members_;
  PreparedStatement of_account_;
  PreparedStatement insert_;
  PreparedStatement insert_member_;
  PreparedStatement erase_;
  PreparedStatement erase_member_;
  BoundedCache<AccountPair, ConversationId, PairHash> by_pair_;
  BoundedCache<ConversationId, AccountPair> by_id_;
};

}  // namespace parley::chat
