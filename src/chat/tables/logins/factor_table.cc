#include "chat/tables/logins/factor_table.h"

namespace parley::chat {

std::vector<StoredFactor> FactorTable::of_account(AccountId account) {
  return sql_.all<StoredFactor>(
      "SELECT id, created_at_unix_ms, kind, label, key, credential_id, web_origin, counter FROM "
      "second_factor WHERE account = ? ORDER BY id",
      account);
}

void FactorTable::insert(AccountId account, const StoredFactor& row) {
  const SecondFactor& factor = row.factor;
  sql_.execute("INSERT INTO second_factor VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", row.id, account,
               row.created_at_unix_ms, factor.kind, factor.label, SqlBlob{factor.key},
               SqlBlob{factor.credential_id}, factor.web_origin, factor.counter);
}

void FactorTable::set_counter(FactorId id, std::uint32_t counter) {
  sql_.execute("UPDATE second_factor SET counter = ? WHERE id = ?", counter, id);
}

void FactorTable::erase(FactorId id) { sql_.execute("DELETE FROM second_factor WHERE id = ?", id); }

void FactorTable::erase_all(AccountId account) {
  sql_.execute("DELETE FROM second_factor WHERE account = ?", account);
  set_recovery_codes(account, {});
  erase_wrong_codes(account);
  erase_tickets(account);
}

std::uint32_t FactorTable::count_recovery_codes(AccountId account) {
  return sql_.first<std::uint32_t>("SELECT count(*) FROM recovery_code WHERE account = ?", account)
      .value_or(0);
}

void FactorTable::set_recovery_codes(AccountId account, std::string_view hashes) {
  sql_.execute("DELETE FROM recovery_code WHERE account = ?", account);
  for (std::size_t offset = 0; offset < hashes.size(); offset += kRecoveryHashBytes) {
    sql_.execute("INSERT OR IGNORE INTO recovery_code VALUES (?, ?)", account,
                 SqlBlob{hashes.substr(offset, kRecoveryHashBytes)});
  }
}

bool FactorTable::use_recovery_code(AccountId account, const std::string& hash) {
  return sql_.execute("DELETE FROM recovery_code WHERE account = ? AND hash = ?", account, SqlBlob{hash}) > 0;
}

WrongCodes FactorTable::wrong_codes(AccountId account) {
  return sql_.first<WrongCodes>("SELECT count, blocked_until_ms FROM wrong_code WHERE account = ?", account)
      .value_or(WrongCodes());
}

void FactorTable::put_wrong_codes(AccountId account, const WrongCodes& row) {
  sql_.execute("INSERT OR REPLACE INTO wrong_code VALUES (?, ?, ?)", account, row.count,
               row.blocked_until_ms);
}

void FactorTable::erase_wrong_codes(AccountId account) {
  sql_.execute("DELETE FROM wrong_code WHERE account = ?", account);
}

std::optional<LoginTicket> FactorTable::find_ticket(const TicketHash& hash, std::int64_t now_ms) {
  return sql_.first<LoginTicket>(
      "SELECT account, expires_ms, approver FROM login_ticket WHERE hash = ? AND expires_ms > ?",
      to_sql_blob(hash.bytes), now_ms);
}

void FactorTable::insert_ticket(Position position, const TicketHash& hash, const LoginTicket& ticket) {
  erase_ticket(hash);
  sql_.execute("INSERT INTO login_ticket VALUES (?, ?, ?, ?, ?)", position, to_sql_blob(hash.bytes),
               ticket.account, ticket.expires_ms, to_sql_blob(ticket.approver.bytes));
  sql_.execute(
      "DELETE FROM login_ticket WHERE position = (SELECT position FROM login_ticket WHERE account = ? ORDER "
      "BY position DESC LIMIT 1 OFFSET ?)",
      ticket.account, kMaxTicketsPerAccount);
}

void FactorTable::erase_ticket(const TicketHash& hash) {
  sql_.execute("DELETE FROM login_ticket WHERE hash = ?", to_sql_blob(hash.bytes));
}

void FactorTable::erase_tickets(AccountId account) {
  sql_.execute("DELETE FROM login_ticket WHERE account = ?", account);
}

}  // namespace parley::chat
