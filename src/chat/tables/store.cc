#include "chat/tables/store.h"

#include <algorithm>
#include <utility>

namespace parley::chat {

std::string Store::name_of(AccountId id) {
  auto account = accounts.find(id);
  return account ? std::move(account->name) : std::string();
}

std::optional<AccountRow> Store::find(const AccountRef& target) {
  auto account = accounts.find_alive(target.name);
  return account && (target.id.is_none() || target.id == account->id) ? account : std::nullopt;
}

std::optional<AccountRow> Store::find_including_deleted(const AccountRef& target) {
  auto account = target.id.is_none() ? accounts.find_alive(target.name) : accounts.find(target.id);
  return account && account->name == target.name ? account : std::nullopt;
}

AccountId Store::bot_with_token(const SessionHash& hash) {
  const auto token = bots.find_token(hash);
  return token && is_active(token->bot) ? token->bot : AccountId();
}

std::size_t Store::count_people(std::size_t limit) {
  std::size_t count = 0;
  for (std::string last_name; count < limit;) {
    const std::vector<AccountRow> next = accounts.list_by_name({}, last_name, 1);
    if (next.empty()) {
      break;
    }
    last_name = next.front().name;
    if (!is_bot(next.front().id, last_name)) {
      ++count;
    }
  }
  return count;
}

std::optional<ImportTarget> Store::import_target(const ConversationSelector& selector) {
  ConversationId id = selector.id;
  if (!selector.room_key.empty()) {
    id = rooms.find_by_key(selector.room_key);
  } else if (selector.accounts.size() > 2) {
    id = rooms.find_group(selector.accounts);
  } else if (!selector.accounts.empty()) {
    id = conversations.find(pair_of(selector.accounts.front(), selector.accounts.back())).value_or(id);
  }
  const auto room = rooms.find(id);
  if (room ? erasures.is_deleted(id) : !conversations.members(id)) {
    return std::nullopt;
  }
  MessageId newest_id;
  for (const Lane lane : room ? room_lanes() : all_direct_lanes()) {
    newest_id = std::max(newest_id, messages.last_below(id, lane, kMaxMessageId).value_or(MessageId()));
  }
  // Imported messages precede all messages sent in this chat. So if the conversation's newest message is
  // imported, all its other messages are imported too.
  const auto newest = messages.find(newest_id);
  const ImportLockRow lock = imports.find_lock(id).value_or(ImportLockRow());
  return ImportTarget{.id = id,
                      .is_public = room && !room->by_invitation,
                      .hides_past = room && room->hides_past,
                      .is_closed_to_imports = (newest && !newest->is_imported()) || rooms.is_abandoned(id),
                      .newest_message_unix_ms = newest ? newest->sent_at_unix_ms : 0,
                      .lock_version = lock.version,
                      .is_locked = lock.is_locked};
}

std::int64_t server_time_unix_ms(const StateRow& row) {
  // A client may generate a new request id from the returned time. That time must therefore be at least one
  // millisecond after the time of the highest forgotten request id. A new id from the same millisecond could
  // sort before the forgotten id, and would then count as forgotten too.
  const std::int64_t after_forgotten =
      row.highest_forgotten_id.is_none() ? 0 : row.highest_forgotten_id.unix_ms() + 1;
  return std::max(row.timestamp.wall_unix_ms, after_forgotten);
}

Position replay_horizon(const StateRow& row, const FormatLimits& limits) {
  const std::uint64_t applied = row.applied.value();
  const std::uint64_t oldest_scannable =
      applied > limits.max_replay_positions ? applied - limits.max_replay_positions : 0;
  return std::max(row.last_dropped_event, Position(oldest_scannable));
}

}  // namespace parley::chat
