// Applies OpenGroup, which finds or creates the group for a set of accounts.
#include <algorithm>
#include <string>
#include <vector>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

// Returns a name such as "ann, bob, cat". Account names are lower-case ASCII, so the result is also its own
// normalized form. The group's id is appended if the list has to be shortened, or if the caller has another
// group with the same list, which happens when a deleted account's name is registered again.
std::string CommandExecutor::group_name(const Room& group, AccountId caller) {
  std::vector<std::string> names;
  for (const AccountId account : group.group_accounts) {
    names.push_back(store_.name_of(account));
  }
  std::ranges::sort(names);
  std::string list;
  for (const std::string& name : names) {
    list += (list.empty() ? "" : ", ") + name;
  }
  const RoomId namesake = store_.rooms.find_group_by_key(list, caller);
  if (list.size() <= base::kMaxDisplayNameChars && (namesake.is_none() || namesake == group.id)) {
    return list;
  }
  const std::string suffix = " (" + std::to_string(group.id.value()) + ")";
  list = list.substr(0, base::kMaxDisplayNameChars - suffix.size());
  list.erase(list.find_last_not_of(", ") + 1);
  return list + suffix;
}

CommandResult CommandExecutor::apply(const OpenGroup& command) {
  const AccountId caller = command.principal.account;
  std::vector<AccountId> accounts = command.accounts;
  std::erase(accounts, caller);
  if (accounts.size() < kMinGroupPeers) {
    return refuse(Verdict::group_too_small);
  }
  if (contains_bot(accounts)) {
    return refuse(Verdict::not_for_bots);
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
  // Name the group if it is new, or if all members had left it. In the second case the name must be stored
  // again, because remove_members() has cleared the key under which the group is found by name.
  if (room.member_count == 0) {
    room.name = group_name(room, caller);
    const std::string key = RoomTable::group_key(room.name);
    existing ? store_.rooms.update(room, key) : store_.rooms.insert(room, key);
  }
  insert_members(room, accounts, added_by);
  CommandResult result = accounts.empty()
                             ? done(caller)
                             : done(command, EventRecord::RoomPayload{room.id, MemberChange::add, accounts});
  result.room = room.id;
  return result;
}

}  // namespace parley::chat
