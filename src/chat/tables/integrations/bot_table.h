// BotTable records which accounts are bots, and holds the bots' tokens.
//
// The tables exist from state format 7 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/model/integration_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct BotRow {
  AccountId account;
  bool starts_conversations = false;
};

// The fields, including those of `token`, are read from SQL in this order.
struct BotTokenRow {
  BotToken token;
  AccountId bot;
  SessionHash hash;  // The token's secret is never stored.
};

class BotTable {
 public:
  BotTable(SQLite::Database& db, const StateFormat& format, std::size_t cache_limit)
      : sql_(db, format, StateFormat::v7_integrations), bots_(cache_limit) {}
  void clear_cache() { bots_.clear(); }

  // Returns the bot's row, even if the bot is deleted. The row of a deleted bot is kept so that its messages
  // stay marked as a bot's. The result is cached.
  [[nodiscard]] std::optional<BotRow> find(AccountId account);
  // Returns the bots that are not deleted, in id order.
  [[nodiscard]] std::vector<BotRow> all_alive();
  void put(const BotRow& bot);

  [[nodiscard]] std::optional<BotTokenRow> find_token(const SessionHash& hash);
  // Returns the bot's tokens, oldest first.
  [[nodiscard]] std::vector<BotTokenRow> tokens_of(AccountId bot);
  // Replaces any token with the same id. No other token may have the same hash.
  void put_token(const BotTokenRow& row);
  void erase_token(TokenId id);

 private:
  Statements sql_;
  BoundedCache<AccountId, std::optional<BotRow>> bots_;
};

}  // namespace parley::chat
