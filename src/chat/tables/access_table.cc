#include "chat/tables/access_table.h"

#include "chat/model/byte_encoding.h"

namespace parley::chat {
namespace {

constexpr int kRegistrationSetting = 1;  // The id of its row in table `setting`.
constexpr int kChatNameSetting = 1;      // The id of its row in table `text_setting`.

}  // namespace

AccessTable::AccessTable(SQLite::Database& db, const StateFormat& format)
    : sql_(db, format, StateFormat::v2_rooms),
      extras_(db, format, StateFormat::v5_activity),
      oldest_account_(db, "SELECT id FROM account WHERE alive = 1 ORDER BY id LIMIT 1") {}

Registration AccessTable::registration() {
  return sql_.first<Registration>("SELECT value FROM setting WHERE id = ?", kRegistrationSetting)
      .value_or(Registration::open);
}

void AccessTable::set_registration(Registration registration) {
  sql_.execute("INSERT OR REPLACE INTO setting VALUES (?, ?)", kRegistrationSetting, registration);
}

std::string AccessTable::chat_name() {
  return extras_.first<std::string>("SELECT value FROM text_setting WHERE id = ?", kChatNameSetting)
      .value_or("");
}

void AccessTable::set_chat_name(const std::string& name) {
  extras_.execute("INSERT OR REPLACE INTO text_setting VALUES (?, ?)", kChatNameSetting, name);
}

std::expected<std::optional<LinkRow>, Verdict> AccessTable::check_registration(
    const std::optional<LinkHash>& invitation, std::int64_t now_ms) {
  const Registration mode = registration();
  if (mode == Registration::closed) {
    return std::unexpected(Verdict::registration_closed);
  }
  if (const auto found = invitation ? link(*invitation, now_ms) : std::nullopt;
      found && found->reset_account.is_none()) {
    return found;
  }
  if (mode == Registration::open) {
    return std::nullopt;
  }
  return std::unexpected(invitation ? Verdict::no_such_link : Verdict::invitation_needed);
}

Standing AccessTable::standing(AccountId account) {
  // Format 1 stores no standings, so the oldest account that is not deleted counts as the admin. The upgrade
  // to format 2 stores that same account as the admin.
  if (!sql_.has_tables()) {
    StatementRun oldest(oldest_account_);
    return oldest.step() && oldest.id<AccountId>(0) == account ? Standing::admin : Standing::member;
  }
  return sql_.first<Standing>("SELECT standing FROM standing WHERE account = ?", account)
      .value_or(Standing::member);
}

void AccessTable::set_standing(AccountId account, Standing standing) {
  if (standing == Standing::member) {
    sql_.execute("DELETE FROM standing WHERE account = ?", account);
  } else {
    sql_.execute("INSERT OR REPLACE INTO standing VALUES (?, ?)", account, standing);
  }
}

bool AccessTable::has_admin_besides(AccountId account) {
  return sql_
      .first<int>("SELECT 1 FROM standing WHERE standing = ? AND account != ?", Standing::admin, account)
      .has_value();
}

std::vector<LinkRow> AccessTable::links(std::int64_t now_ms) {
  return sql_.all<LinkRow>("SELECT * FROM link WHERE expires_ms > ? ORDER BY id", now_ms);
}

std::optional<LinkRow> AccessTable::link(const LinkHash& hash, std::int64_t now_ms) {
  return sql_.first<LinkRow>("SELECT * FROM link WHERE hash = ? AND expires_ms > ? ORDER BY id",
                             to_sql_blob(hash.bytes), now_ms);
}

void AccessTable::insert_link(const LinkRow& link, const LinkHash& hash, const std::vector<RoomId>& rooms) {
  clear_cache();
  sql_.execute("INSERT INTO link VALUES (?, ?, ?, ?, ?, ?, ?)", link.id, link.reset_account, link.creator,
               link.expires_ms, link.expires_at_unix_ms, link.uses_left, to_sql_blob(hash.bytes));
  if (!rooms.empty()) {
    extras_.execute("INSERT INTO link_rooms VALUES (?, ?)", link.id, SqlBlob{encode_ids(rooms)});
  }
}

std::vector<RoomId> AccessTable::rooms_of(LinkId link) {
  return decode_ids<RoomId>(
      extras_.first<std::string>("SELECT rooms FROM link_rooms WHERE link = ?", link).value_or(""));
}

void AccessTable::erase_unused_room_lists() {
  extras_.execute("DELETE FROM link_rooms WHERE link NOT IN (SELECT id FROM link)");
}

void AccessTable::use_link(const LinkRow& link) {
  if (link.uses_left == 1) {
    erase_link(link.id);
  } else {
    sql_.execute("UPDATE link SET uses_left = uses_left - 1 WHERE id = ?", link.id);
  }
}

void AccessTable::erase_link(LinkId id) {
  clear_cache();
  sql_.execute("DELETE FROM link WHERE id = ?", id);
  erase_unused_room_lists();
}

void AccessTable::erase_links_of(AccountId account) {
  clear_cache();
  if (sql_.execute("DELETE FROM link WHERE ? IN (creator, resets)", account) > 0) {
    erase_unused_room_lists();
  }
}

std::size_t AccessTable::erase_expired(std::int64_t now_ms, std::size_t limit) {
  clear_cache();
  const std::size_t erased = sql_.execute(
      "DELETE FROM link WHERE id IN (SELECT id FROM link WHERE expires_ms <= ? ORDER BY id LIMIT ?)", now_ms,
      limit);
  if (erased > 0) {
    erase_unused_room_lists();
  }
  return erased;
}

std::optional<std::int64_t> AccessTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_.emplace(
        sql_.first<std::int64_t>("SELECT expires_ms FROM link ORDER BY expires_ms LIMIT 1"));
  }
  return *first_expiry_ms_;
}

std::optional<DeviceRow> AccessTable::device(const SessionHash& session) {
  return sql_.first<DeviceRow>("SELECT at_unix_ms, address, name FROM device WHERE session = ?",
                               to_sql_blob(session.bytes));
}

void AccessTable::insert_device(const SessionHash& session, const DeviceRow& device) {
  sql_.execute("INSERT INTO device VALUES (?, ?, ?, ?)", to_sql_blob(session.bytes), device.at_unix_ms,
               device.address, device.name);
}

std::size_t AccessTable::erase_device(const SessionHash& session) {
  return sql_.execute("DELETE FROM device WHERE session = ?", to_sql_blob(session.bytes));
}

}  // namespace parley::chat
