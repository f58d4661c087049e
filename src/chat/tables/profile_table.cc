#include "chat/tables/profile_table.h"

#include <algorithm>
#include <iterator>

namespace parley::chat {

ProfileRow ProfileTable::find(AccountId account) {
  return sql_.first<ProfileRow>("SELECT display_name, key, about FROM profile WHERE account = ?", account)
      .value_or(ProfileRow{});
}

void ProfileTable::put(AccountId account, const ProfileRow& row) {
  sql_.execute("INSERT OR REPLACE INTO profile VALUES (?, ?, ?, ?)", account, row.display_name, row.key,
               row.about);
}

void ProfileTable::erase(AccountId account) {
  sql_.execute("DELETE FROM profile WHERE account = ?", account);
}

std::vector<AccountId> ProfileTable::matching(const std::string& key, AccountId after, std::size_t limit) {
  const auto by_name = accounts_.all<AccountId>(
      "SELECT id FROM account WHERE id > ? AND alive AND instr(replace(replace(replace(name, '.', ''), '_', "
      "''), '-', ''), ?) ORDER BY id LIMIT ?",
      after, key, limit);
  const auto by_display_name = sql_.all<AccountId>(
      "SELECT account FROM profile WHERE account > ? AND instr(key, ?) ORDER BY account LIMIT ?", after, key,
      limit);
  std::vector<AccountId> found;
  std::ranges::set_union(by_name, by_display_name, std::back_inserter(found));
  found.resize(std::min(found.size(), limit));
  return found;
}

}  // namespace parley::chat
