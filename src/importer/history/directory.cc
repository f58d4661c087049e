#include "importer/history/directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "chat/model/account_names.h"
#include "chat/model/format_limits.h"

namespace parley::importer {

Directory::Directory(Report& report)
    : report_(report),
      account_names_(base::kMaxNameBytes, "user"),
      room_names_(base::kMaxDisplayNameChars, "room") {
  // A mention of an account with one of these names would look like a mention of the whole room.
  account_names_.take("all");
  account_names_.take("here");
}

void Directory::use_existing_accounts(const std::vector<std::string>& taken_names,
                                      AccountFinder find_account) {
  for (const std::string& name : taken_names) {
    if (!account_names_.is_taken(name)) {
      account_names_.take(name);
    }
  }
  find_account_ = std::move(find_account);
}

PersonId Directory::add_person(Person person, Role role) {
  if (const PersonId known = find_person(person.key); !known.is_none()) {
    return known;
  }
  person.name = person.name.empty() ? person.key : person.name;
  person.fingerprint = base::crc32c(
      fmt::format("{}\n{}\n{}\n{}", person.name, person.display_name, person.about, person.is_disabled));
  if (auto account = find_account_ ? find_account_(person, role) : std::nullopt) {
    person.name = std::move(account->name);
    person.has_changed = account->has_changed;
    person.is_disabled = person.is_disabled || role == Role::guest || role == Role::unlisted;
  } else {
    prepare_new_account(person, role);
  }
  const PersonId id(static_cast<PersonId::rep>(people_.size() + 1));
  people_by_key_.emplace(person.key, id);
  people_.push_back(std::move(person));
  return id;
}

void Directory::prepare_new_account(Person& person, Role role) {
  const std::string original = person.name;
  const std::string ending(person.is_bot ? chat::kBotSuffix : "");
  std::string stem = to_account_characters(original);
  if (stem.ends_with(ending)) {
    stem.resize(stem.size() - ending.size());
  }
  person.name = account_names_.take(stem, ending);
  if (person.name != chat::fold_name(original)) {
    report_.add(Reason::account_renamed, fmt::format("{} -> {}", original, person.name));
    person.display_name = person.display_name.empty() ? original : person.display_name;
  }
  person.display_name = fit_line(person.display_name, base::kMaxDisplayNameChars, person.name);
  person.about = fit_line(person.about, base::kMaxLineChars, person.name);
  if (role == Role::admin) {
    report_.add(Reason::admin_demoted, person.name);
  } else if (role != Role::member && !person.is_disabled) {
    person.is_disabled = true;
    report_.add(role == Role::guest ? Reason::guest_disabled : Reason::unlisted_person, person.name);
  }
}

PersonId Directory::find_or_add_person(const std::string& key) {
  return add_person({.key = key, .name = key.empty() ? "unknown" : key}, Role::unlisted);
}

ConversationId Directory::add_room(Conversation room, std::string_view team) {
  if (const ConversationId known = find_conversation(room.key); !known.is_none()) {
    // If several exports were merged into one, the result can list a room as both public and private.
    if (room.kind == ConversationKind::private_room) {
      make_private(known);
    }
    return known;
  }
  const std::string original = room.name;
  const bool needs_team = !team.empty() && room_names_.is_taken(original);
  room.name = room_names_.take(needs_team ? fmt::format("{} ({})", original, team) : original);
  if (room.name != original) {
    report_.add(Reason::room_renamed, fmt::format("{} -> {}", original, room.name));
  }
  room.topic = fit_line(room.topic, base::kMaxLineChars, "#" + room.name);
  return insert(std::move(room));
}

ConversationId Directory::find_or_add_conversation_of(const std::vector<std::string>& person_keys) {
  // Parley identifies a direct conversation or a group by its set of people, so the set is the key.
  const std::set<std::string> sorted_keys(person_keys.begin(), person_keys.end());
  const std::string key = fmt::format("people:{}", fmt::join(sorted_keys, ","));
  if (const ConversationId known = find_conversation(key); !known.is_none() || sorted_keys.empty()) {
    return known;
  }
  std::set<PersonId> members;
  for (const std::string& person_key : sorted_keys) {
    members.insert(find_or_add_person(person_key));
  }
  const bool has_bot = std::ranges::any_of(members, [this](PersonId person) { return at(person).is_bot; });
  if (members.size() <= (has_bot ? 2 : 1 + chat::kMaxGroupPeers)) {
    const auto kind = members.size() <= 2 ? ConversationKind::direct : ConversationKind::group;
    return insert({.key = key, .kind = kind, .members = std::move(members), .is_identified_by_people = true});
  }
  const ConversationId room = insert_room_owned_by(members, key, room_names_.take(join_names(members)));
  report_.add(Reason::group_made_room, title(room));
  return room;
}

ConversationId Directory::find_or_add_room_for_outsiders(ConversationId direct) {
  const std::string key = "outsiders:" + at(direct).key;
  if (const ConversationId known = find_conversation(key); !known.is_none()) {
    return known;
  }
  const std::set<PersonId> members =
      at(direct).members;  // A copy, because adding a room moves the conversations.
  return insert_room_owned_by(members, key, room_names_.take(title(direct), " (other authors)"));
}

ConversationId Directory::insert_room_owned_by(const std::set<PersonId>& owners, std::string key,
                                               std::string name) {
  const ConversationId room = insert({.key = std::move(key),
                                      .kind = ConversationKind::private_room,
                                      .name = std::move(name),
                                      .is_identified_by_people = true});
  for (const PersonId person : owners) {
    add_member(room, person, /*is_owner=*/true);
  }
  return room;
}

void Directory::mark_departed(ConversationId group, PersonId member) {
  conversations_.at(group.value() - 1).departed.insert(member);
}

void Directory::add_member(ConversationId room, PersonId member, bool is_owner) {
  Conversation& conversation = conversations_.at(room.value() - 1);
  if (conversation.members.contains(member)) {
    return;
  }
  if (conversation.members.size() == base::kMaxRoomMembers ||
      room_counts_[member] == base::kMaxRoomsPerAccount) {
    report_.add(Reason::too_many_members, fmt::format("{} in {}", at(member).name, title(room)));
    return;
  }
  ++room_counts_[member];
  conversation.members.insert(member);
  if (is_owner) {
    conversation.owners.insert(member);
  }
}

void Directory::make_private(ConversationId room) {
  if (at(room).kind == ConversationKind::public_room) {
    conversations_.at(room.value() - 1).kind = ConversationKind::private_room;
    report_.add(Reason::room_made_private, title(room));
  }
}

PersonId Directory::find_person(std::string_view key) const {
  const auto found = people_by_key_.find(key);
  return found == people_by_key_.end() ? PersonId() : found->second;
}

ConversationId Directory::find_conversation(std::string_view key) const {
  const auto found = conversations_by_key_.find(key);
  return found == conversations_by_key_.end() ? ConversationId() : found->second;
}

std::string Directory::title(ConversationId id) const {
  const Conversation& conversation = at(id);
  return conversation.name.empty() ? join_names(conversation.members) : "#" + conversation.name;
}

ConversationId Directory::insert(Conversation conversation) {
  const ConversationId id(static_cast<ConversationId::rep>(conversations_.size() + 1));
  conversations_by_key_.emplace(conversation.key, id);
  conversations_.push_back(std::move(conversation));
  return id;
}

std::string Directory::join_names(const std::set<PersonId>& people) const {
  std::set<std::string_view> names;
  for (const PersonId person : people) {
    names.insert(at(person).name);
  }
  return fmt::to_string(fmt::join(names, " + "));
}

std::string Directory::fit_line(std::string_view text, std::size_t max_chars, std::string_view subject) {
  std::string line = to_one_line(text);
  if (base::utf8_prefix(line, max_chars).size() == line.size()) {
    return line;
  }
  report_.add(Reason::description_shortened, subject);
  return fmt::format("{}…", base::utf8_prefix(line, max_chars - 1));
}

}  // namespace parley::importer
