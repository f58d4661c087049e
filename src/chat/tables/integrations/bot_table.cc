#include "chat/tables/integrations/bot_table.h"

namespace parley::chat {

std::optional<BotRow> BotTable::find(AccountId account) {
  if (const auto* const cached = bots_.find(account)) {
    return *cached;
  }
  return bots_.put(account, sql_.first<BotRow>("SELECT * FROM bot WHERE account = ?", account));
}

std::vector<BotRow> BotTable::all_alive() {
  return sql_.all<BotRow>(
      "SELECT * FROM bot WHERE (SELECT alive FROM account WHERE id = bot.account) ORDER BY account");
}

void BotTable::put(const BotRow& bot) {
  bots_.erase(bot.account);
  sql_.execute("INSERT OR REPLACE INTO bot VALUES (?, ?)", bot.account, bot.starts_conversations);
}

std::optional<BotTokenRow> BotTable::find_token(const SessionHash& hash) {
  return sql_.first<BotTokenRow>(
      "SELECT id, label, issued_at_unix_ms, bot, hash FROM bot_token WHERE hash = ?",
      to_sql_blob(hash.bytes));
}

std::vector<BotTokenRow> BotTable::tokens_of(AccountId bot) {
  return sql_.all<BotTokenRow>(
      "SELECT id, label, issued_at_unix_ms, bot, hash FROM bot_token WHERE bot = ? ORDER BY id", bot);
}

void BotTable::put_token(const BotTokenRow& row) {
  sql_.execute("INSERT OR REPLACE INTO bot_token VALUES (?, ?, ?, ?, ?)", row.token.id, row.bot,
               to_sql_blob(row.hash.bytes), row.token.label, row.token.issued_at_unix_ms);
}

void BotTable::erase_token(TokenId id) { sql_.execute("DELETE FROM bot_token WHERE id = ?", id); }

}  // namespace parley::chat
