// AccessTable holds the registration setting, the chat's name, the invitation and password reset links, each
// account's status, and the sessions' devices.
//
// The class uses several SQL tables, which exist from state format 2 on. Format 5 adds the chat's name and
// the rooms that an invited account joins. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/access_types.h"
#include "chat/model/command_result.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct LinkRow {
  LinkId id;
  AccountId reset_account;              // The account whose password the link resets. None for an invitation.
  AccountId creator;                    // None if the operator created the link.
  std::int64_t expires_ms = 0;          // In cluster time, which decides the expiry.
  std::int64_t expires_at_unix_ms = 0;  // In wall time, for display.
  std::uint32_t uses_left = 0;
};

// Records when, from where and with which program a session was opened.
struct DeviceRow {
  std::int64_t at_unix_ms = 0;
  std::string address;
  std::string name;
};

class AccessTable {
 public:
  AccessTable(SQLite::Database& db, const StateFormat& format);
  void clear_cache() { first_expiry_ms_.reset(); }

  [[nodiscard]] Registration registration();
  void set_registration(Registration registration);
  [[nodiscard]] std::string chat_name();
  void set_chat_name(const std::string& name);
  // Checks whether a new account may be created. On success, returns the invitation that the registration
  // uses, if any. Otherwise returns the reason for the refusal.
  [[nodiscard]] std::expected<std::optional<LinkRow>, Verdict> check_registration(
      const std::optional<LinkHash>& invitation, std::int64_t now_ms);

  [[nodiscard]] Standing standing(AccountId account);
  void set_standing(AccountId account, Standing standing);
  [[nodiscard]] bool has_admin_besides(AccountId account);

  // links() and link() return only links that have not expired.
  [[nodiscard]] std::vector<LinkRow> links(std::int64_t now_ms);
  [[nodiscard]] std::optional<LinkRow> link(const LinkHash& hash, std::int64_t now_ms);
  void insert_link(const LinkRow& link, const LinkHash& hash, const std::vector<RoomId>& rooms);
  // Returns the rooms that an account joins when it uses the invitation.
  [[nodiscard]] std::vector<RoomId> rooms_of(LinkId link);
  void use_link(const LinkRow& link);
  void erase_link(LinkId id);
  // Erases the links that the account created and the links that reset its password. Call this when the
  // account's password or status changes, because links from before such a change must no longer work.
  void erase_links_of(AccountId account);
  // Erases at most `limit` expired links, and returns their number.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t limit);
  // Returns the cluster time at which the next link expires. The result is cached.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();

  [[nodiscard]] std::optional<DeviceRow> device(const SessionHash& session);
  void insert_device(const SessionHash& session, const DeviceRow& device);
  // Returns the number of rows deleted.
  std::size_t erase_device(const SessionHash& session);

 private:
  // An invitation link can list the rooms that the new account joins. This method erases the lists whose
  // links no longer exist.
  void erase_unused_room_lists();

  Statements sql_;
  // The statements for the tables that format 5 added: the chat's name and the rooms of invitations.
  Statements extras_;
  PreparedStatement oldest_account_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
};

}  // namespace parley::chat
