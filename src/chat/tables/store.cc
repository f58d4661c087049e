#include "chat/tables/store.h"

#include <algorithm>
#include <utility>

namespace parley::chat {

std::string Store::name_of(AccountId id) {
  auto account = accounts.find(id);
  return account ? std::move(account->name) : std::string();
}

std::optional<AccountRow> Store::find(const Whom& whom) {
  auto account = accounts.find_alive(whom.name);
  return account && (whom.id.is_none() || whom.id == account->id) ? account : std::nullopt;
}

std::optional<AccountRow> Store::find_including_deleted(const Whom& whom) {
  auto account = whom.id.is_none() ? accounts.find_alive(whom.name) : accounts.find(whom.id);
  return account && account->name == whom.name ? account : std::nullopt;
}

std::int64_t server_time_unix_ms(const StateRow& row) {
  // Add a millisecond, because a new id from the same millisecond could sort before the highest forgotten id.
  const std::int64_t after_forgotten = row.forgotten.is_none() ? 0 : row.forgotten.unix_ms() + 1;
  return std::max(row.stamp.wall_unix_ms, after_forgotten);
}

Position replay_horizon(const StateRow& row, const FormatLimits& limits) {
  const std::uint64_t applied = row.applied.value();
  const std::uint64_t scanned =
      applied > limits.max_replay_positions ? applied - limits.max_replay_positions : 0;
  return std::max(row.last_dropped_event, Position(scanned));
}

}  // namespace parley::chat
