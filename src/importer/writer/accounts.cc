#include "importer/writer/accounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"

namespace parley::importer {

Accounts::Accounts(Destination& destination, std::string source, AccountLinks links)
    : destination_(destination), source_(std::move(source)), links_(std::move(links)) {}

Status Accounts::attach_to(Directory& directory) {
  const auto accounts = destination_.accounts();
  if (!accounts) {
    return std::unexpected(accounts.error());
  }
  std::vector<std::string> names;
  for (const ExistingAccount& account : *accounts) {
    names.push_back(account.name);
    existing_.emplace(account.name, account);
  }
  directory.use_existing_accounts(
      names, [this](const Person& person, Role role) { return find_account(person, role); });
  return {};
}

std::string Accounts::import_key(const Person& person) const {
  // The key is hashed, so that the chat does not store email addresses.
  return to_hashed_key(person.identity.empty() ? fmt::format("{}\nkey\n{}", source_, person.key)
                                               : fmt::format("{}\nidentity\n{}", source_, person.identity));
}

std::optional<Directory::FoundAccount> Accounts::find_account(const Person& person, Role role) {
  if (!lookup_status_) {
    return std::nullopt;
  }
  const auto item = destination_.look_up_one({chat::ImportKeyKind::account}, import_key(person));
  if (!item) {
    lookup_status_ = std::unexpected(item.error());
    return std::nullopt;
  }
  const std::string id = chat::fold_name(person.key);
  const std::string name = role == Role::unlisted && links_.contains(id) ? id : chat::fold_name(person.name);
  if (item->id != 0) {
    imported_.emplace(person.key, *item);
    matched_.emplace(name, MatchedAccount{chat::AccountId(item->id), item->account_name});
    return Directory::FoundAccount{item->account_name, item->fingerprint != person.fingerprint};
  }
  // An entry of AccountLinks applies only to the first person with that name. An author who is missing from
  // the export's user list can have the same name as a listed user, who is added first and gets the link.
  if (const auto link = links_.find(name);
      link != links_.end() && existing_.contains(link->second) && !matched_.contains(name)) {
    matched_.emplace(name, MatchedAccount{existing_.at(link->second).id, link->second});
    linked_.emplace(person.key, existing_.at(link->second).id);
    return Directory::FoundAccount{link->second};
  }
  if (!person.is_bot && role != Role::unlisted && existing_.contains(to_account_characters(name))) {
    taken_names_.push_back(name);
  }
  return std::nullopt;
}

Status Accounts::check_links() const {
  for (const auto& [name, account] : links_) {
    const auto matched = matched_.find(name);
    if (!existing_.contains(account)) {
      return std::unexpected(
          fmt::format("cannot link the export's user {}, because this chat has no account named {}; the form "
                      "is --link USER=ACCOUNT",
                      name, account));
    }
    if (matched == matched_.end()) {
      return std::unexpected(
          fmt::format("cannot link {}, because the export has no user with that name", name));
    }
    if (matched->second.id != existing_.at(account).id) {
      return std::unexpected(fmt::format("cannot link {}, because an earlier import gave that user {}", name,
                                         matched->second.name == account
                                             ? "an account that has since been deleted"
                                             : "the account " + matched->second.name));
    }
  }
  return {};
}

std::vector<std::string> Accounts::ambiguous_names() const {
  // A person's name is ambiguous if an existing account has that name and might be that person's account. An
  // account that already belongs to another person of the export cannot also belong to this person. So leave
  // out the names of such accounts.
  std::set<std::string> matched_accounts;
  for (const auto& [name, account] : matched_) {
    matched_accounts.insert(account.name);
  }
  std::vector<std::string> names = taken_names_;
  std::erase_if(
      names, [&](const std::string& name) { return matched_accounts.contains(to_account_characters(name)); });
  return names;
}

std::map<std::string, std::vector<std::string>> Accounts::shared_accounts() const {
  std::map<std::string, std::vector<std::string>> people_by_account;
  for (const auto& [name, account] : matched_) {
    if (std::ranges::any_of(linked_, [id = account.id](const auto& link) { return link.second == id; })) {
      people_by_account[account.name].push_back(name);
    }
  }
  std::erase_if(people_by_account, [](const auto& entry) { return entry.second.size() < 2; });
  return people_by_account;
}

Status Accounts::write(const Directory& directory, Counts& counts, Report& report) {
  for (const Person& person : directory.people()) {
    const auto id = write_person(person, counts, report);
    if (!id) {
      return std::unexpected(fmt::format("cannot create the account {}: {}", person.name, id.error()));
    }
    ids_.push_back(*id);
    ids_by_name_.emplace(person.name, *id);
  }
  return {};
}

Result<chat::AccountId> Accounts::write_person(const Person& person, Counts& counts, Report& report) {
  if (const auto known = imported_.find(person.key); known != imported_.end()) {
    const chat::AccountId id(known->second.id);
    if (known->second.is_erased) {
      erased_.insert(id);
    }
    if (!existing_.contains(person.name) || existing_.at(person.name).id != id) {
      deleted_.insert(id);
    } else if (person.has_changed) {
      report.add(Reason::changed_since_import, "the profile or status of " + person.name);
    }
    ++counts.known_people;
    return id;
  }
  chat::ImportAccount command{
      .key = import_key(person), .fingerprint = person.fingerprint, .name = person.name};
  if (const auto link = linked_.find(person.key); link != linked_.end()) {
    command.existing = link->second;
    if (const auto linked = destination_.run(command); !linked) {
      return std::unexpected(linked.error());
    }
    ++counts.linked_people;
    return link->second;
  }
  // A bot has no display name, so that its messages cannot pass for a person's.
  if (!person.is_bot) {
    command.display_name = chat::check_display_name(person.display_name).value_or(chat::NormalizedName());
  }
  command.about = person.about;
  // A bridge to another chat can post under hundreds of names, which must not use up the chat's limit on
  // bots.
  command.is_bot = person.is_bot && person.integration_key.empty();
  command.is_disabled = person.is_disabled;
  auto created = destination_.run(command, chat::Verdict::too_many_bots);
  if (created && created->verdict == chat::Verdict::too_many_bots) {
    report.add(Reason::bot_made_account, person.name);
    command.is_bot = false;
    command.is_disabled = true;
    created = destination_.run(command);
  }
  if (!created) {
    return std::unexpected(created.error());
  }
  ++(command.is_bot ? counts.bots : counts.people);
  counts.disabled_people += !command.is_bot && command.is_disabled ? 1U : 0U;
  return created->account;
}

std::vector<chat::AccountId> Accounts::ids_of(const std::set<PersonId>& people) const {
  std::set<chat::AccountId> ids;
  for (const PersonId person : people) {
    ids.insert(id_of(person));
  }
  return {ids.begin(), ids.end()};
}

std::vector<chat::AccountId> Accounts::mentioned_in(const std::string& text) const {
  std::set<chat::AccountId> ids;
  for (std::string& name : chat::find_mentions(text)) {
    if (!ids_by_name_.contains(name)) {
      name.erase(name.find_last_not_of("._-") + 1);  // The mention may be followed by punctuation.
    }
    if (const auto found = ids_by_name_.find(name); found != ids_by_name_.end()) {
      ids.insert(found->second);
    }
  }
  return {ids.begin(), ids.end()};
}

std::set<chat::AccountId> Accounts::existing_ids() const {
  std::set<chat::AccountId> ids;
  for (const auto& [name, account] : existing_) {
    ids.insert(account.id);
  }
  return ids;
}

bool Accounts::has_admin() const {
  return std::ranges::any_of(existing_, [](const auto& entry) { return entry.second.is_admin; });
}

}  // namespace parley::importer
