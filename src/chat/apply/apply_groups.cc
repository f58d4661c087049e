// Applies OpenGroup.
#include <algorithm>
#include <string>
#include <vector>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// Returns a name such as "ann, bob, cat" that no room has. Account names are lower-case ASCII, so the result
// is also its own normalized key.
std::string unused_group_name(Store& store, const std::vector<AccountId>& accounts, Position position) {
  std::vector<std::string> names;
  for (const AccountId account : accounts) {
    names.push_back(store.name_of(account));
  }
  std::ranges::sort(names);
  std::string list;
  for (const std::string& name : names) {
    list += (list.empty() ? "" : ", ") + name;
  }
  std::string suffix;
  for (std::uint64_t number = position.value();; ++number) {
    std::string name = list.substr(0, base::kMaxDisplayNameChars - suffix.size());
    name.erase(name.find_last_not_of(", ") + 1);
    name += suffix;
    if (store.rooms.find_by_key(name).is_none()) {
      return name;
    }
    suffix = " (" + std::to_string(number) + ")";
  }
}

}  // namespace

CommandResult CommandExecutor::apply(const OpenGroup& command) {
  const AccountId caller = command.principal.account;
  std::vector<AccountId> accounts = command.accounts;
  std::erase(accounts, caller);
  if (accounts.size() < kMinGroupPeers) {
    return refuse(Verdict::group_too_small);
  }
  accounts.push_back(caller);
  std::ranges::sort(accounts);
  const auto existing = store_.rooms.find(store_.rooms.find_group(accounts));
  Room room = existing
                  ? *existing
                  : Room{.id = RoomId(position_.value()), .by_invitation = true, .group_accounts = accounts};
  const AccountId added_by = may_administer(command.principal) ? AccountId() : caller;
  if (const Verdict verdict = check_new_members(room, accounts, added_by); verdict != Verdict::done) {
    return refuse(verdict);
  }
  // A group that all members have left has given up its name, like any private room.
  if (room.member_count == 0) {
    room.name = unused_group_name(store_, room.group_accounts, position_);
    existing ? store_.rooms.update(room, room.name) : store_.rooms.insert(room, room.name);
  }
  insert_members(room, accounts, added_by);
  CommandResult result = accounts.empty()
                             ? done(caller)
                             : done(command, EventRecord::RoomPayload{room.id, MemberChange::add, accounts});
  result.room = room.id;
  return result;
}

}  // namespace parley::chat
