// Private to chat: who may come in (AccessTable), who did what (AuditTable), who guessed (GuessTable).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/access.h"
#include "chat/result.h"
#include "chat/statements.h"

namespace parley::chat {

struct LinkRow {
  LinkId id;
  AccountId resets;   // none: an invitation
  AccountId creator;  // none: the operator
  std::int64_t expires_ms = 0;
  std::int64_t expires_at_unix_ms = 0;
  std::uint32_t uses_left = 0;
};

struct DeviceRow {
  std::int64_t at_unix_ms = 0;
  std::string address;
  std::string name;
};

class AccessTable {
 public:
  AccessTable(SQLite::Database& db, const StateFormat& format);
  void forget_cached() { first_expiry_ms_.reset(); }

  [[nodiscard]] Registration registration();
  void set_registration(Registration registration);
  // Whether a new account is let in, and the invitation that this uses.
  [[nodiscard]] std::expected<std::optional<LinkRow>, Verdict> admit(
      const std::optional<LinkHash>& invitation, std::int64_t now_ms);

  [[nodiscard]] Standing standing(AccountId account);
  void set_standing(AccountId account, Standing standing);
  [[nodiscard]] bool has_admin_besides(AccountId account);

  // Those that have not expired.
  [[nodiscard]] std::vector<LinkRow> links(std::int64_t now_ms);
  [[nodiscard]] std::optional<LinkRow> link(const LinkHash& hash, std::int64_t now_ms);
  void insert_link(const LinkRow& link, const LinkHash& hash);
  void use_link(const LinkRow& link);
  void erase_link(LinkId id);
  // That it has made, or that reset its password: none outlives the password and standing that it was made
  // under.
  void erase_links_of(AccountId account);
  // How many.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t limit);
  // Kept in memory.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();

  [[nodiscard]] std::optional<DeviceRow> device(const SessionHash& session);
  void insert_device(const SessionHash& session, const DeviceRow& device);
  // How many.
  std::size_t erase_device(const SessionHash& session);

 private:
  Statements sql_;
  Prepared oldest_account_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
};

class AuditTable {
 public:
  AuditTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::teams) {}

  // The oldest entry of its shelf goes, where that has more than `kept`.
  void append(const AuditEntry& entry, std::int64_t kept);
  // Newest first.
  [[nodiscard]] std::vector<AuditEntry> before(Position position, bool admins_only, std::size_t limit);
  // Returns the accounts to which `action` was done at a position in (after, until].
  [[nodiscard]] std::vector<AccountId> subjects_between(Action action, Position after, Position until);

 private:
  Statements sql_;
};

class GuessTable {
 public:
  GuessTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::teams) {}
  void forget_cached() { first_expiry_ms_.reset(); }

  // An account is at home in the last networks that it has come in from.
  void note_home(AccountId account, const std::string& network, Position position);
  void erase_homes(AccountId account);

  [[nodiscard]] GuessBudget budget(NameKey name, AccountId account, const std::string& network,
                                   const Stamp& now);
  // Whether it is the first that counts, of this network at this name.
  [[nodiscard]] bool insert(Position position, NameKey name, const std::string& network, std::int64_t now_ms);
  void forgive(NameKey name, const std::string& network);
  // How many.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t limit);
  // Kept in memory.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();

 private:
  [[nodiscard]] std::vector<std::int64_t> expiries_ms(NameKey name, const std::string& network,
                                                      std::int64_t now_ms);

  Statements sql_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
};

}  // namespace parley::chat
