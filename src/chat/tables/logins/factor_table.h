// FactorTable holds the accounts' second factors and recovery codes, their counts of wrong codes, and the
// login tickets.
//
// The tables exist from state format 9 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/sqlite/statements.h"
#include "chat/tables/logins/login_views.h"

namespace parley::chat {

struct WrongCodes {
  // The number of wrong codes since the count was last reset, for example by a login with a second factor or
  // by a new password.
  std::int64_t count = 0;
  std::int64_t blocked_until_ms = 0;  // In cluster time.
};

class FactorTable {
 public:
  FactorTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v9_logins_and_erasure) {}

  // Returns the factors in the order in which they were added.
  [[nodiscard]] std::vector<StoredFactor> of_account(AccountId account);
  void insert(AccountId account, const StoredFactor& row);
  void set_counter(FactorId id, std::uint32_t counter);
  void erase(FactorId id);
  // Erases all of the account's rows in these tables.
  void erase_all(AccountId account);

  [[nodiscard]] std::uint32_t count_recovery_codes(AccountId account);
  // Replaces the account's recovery codes. `hashes` holds the new codes' hashes, concatenated.
  void set_recovery_codes(AccountId account, std::string_view hashes);
  // Erases the recovery code, and returns whether it existed.
  [[nodiscard]] bool use_recovery_code(AccountId account, const std::string& hash);

  [[nodiscard]] WrongCodes wrong_codes(AccountId account);
  void put_wrong_codes(AccountId account, const WrongCodes& row);
  void erase_wrong_codes(AccountId account);

  // Returns nullopt if the ticket is unknown or has expired.
  [[nodiscard]] std::optional<LoginTicket> find_ticket(const TicketHash& hash, std::int64_t now_ms);
  // Inserts the ticket, and keeps only the account's newest kMaxTicketsPerAccount tickets. This limit bounds
  // the table's size, so no Sweep has to delete expired tickets.
  void insert_ticket(Position position, const TicketHash& hash, const LoginTicket& ticket);
  void erase_ticket(const TicketHash& hash);
  void erase_tickets(AccountId account);

 private:
  Statements sql_;
};

}  // namespace parley::chat
