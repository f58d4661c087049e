// Accounts decides which account each person of an export gets, and creates the new accounts.
//
// An equal name never links a person to an existing account, because that account's owner would then read
// the person's private conversations. Only the operator can link the two. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "importer/destination/destination.h"
#include "importer/history/directory.h"
#include "importer/model/counts.h"

namespace parley::importer {

// For a user name in the export, the name of the existing account that the operator has chosen for that user.
// A person who is missing from the export's user list can also be named by their id in the export.
using AccountLinks = std::map<std::string, std::string>;

class Accounts {
 public:
  // `source` names the source chat. The names in `links` must be in lower case.
  Accounts(Destination& destination, std::string source, AccountLinks links);

  // Gives `directory` the names of the existing accounts, so that it chooses other names for new accounts.
  // Also gives `directory` a callback that finds out whether a person already has an account. Call this
  // before the export is read.
  [[nodiscard]] Status attach_to(Directory& directory);
  // Call the next four functions after the export has been read.
  //
  // Fails if a call to the destination failed while the export was being read.
  [[nodiscard]] const Status& lookup_status() const { return lookup_status_; }
  // Checks the AccountLinks that the constructor received. Fails if an entry refers to an unknown person or
  // account, or to a person who already has another account.
  [[nodiscard]] Status check_links() const;
  // Returns the names of the export's people who have no account yet, but have the same name as an existing
  // account. Leaves out bots and people with Role::unlisted. Also leaves out a name if the existing account
  // with that name belongs to another person of the export.
  [[nodiscard]] std::vector<std::string> ambiguous_names() const;
  // Returns the accounts that this import links to a person, and that then belong to several people of the
  // export. Maps each account's name to the names of those people.
  [[nodiscard]] std::map<std::string, std::vector<std::string>> shared_accounts() const;

  // Creates or links an account for each person who has none from an earlier import. id_of(), ids_of(),
  // is_deleted(), is_erased() and mentioned_in() may be called only afterwards.
  [[nodiscard]] Status write(const Directory& directory, Counts& counts, Report& report);
  [[nodiscard]] chat::AccountId id_of(PersonId person) const { return ids_.at(person.value() - 1); }
  // Returns the people's accounts in id order, each of them once.
  [[nodiscard]] std::vector<chat::AccountId> ids_of(const std::set<PersonId>& people) const;
  // Whether the account has been deleted since an earlier import.
  [[nodiscard]] bool is_deleted(chat::AccountId account) const { return deleted_.contains(account); }
  // Whether the account has been erased together with its messages.
  [[nodiscard]] bool is_erased(chat::AccountId account) const { return erased_.contains(account); }
  [[nodiscard]] std::vector<chat::AccountId> mentioned_in(const std::string& text) const;

  // The next two functions describe the chat as it was before this import.
  [[nodiscard]] std::set<chat::AccountId> existing_ids() const;
  [[nodiscard]] bool has_admin() const;
  [[nodiscard]] const std::string& source() const { return source_; }

 private:
  struct MatchedAccount {
    chat::AccountId id;
    std::string name;
  };

  std::optional<Directory::FoundAccount> find_account(const Person& person, Role role);
  [[nodiscard]] std::string import_key(const Person& person) const;
  [[nodiscard]] Result<chat::AccountId> write_person(const Person& person, Counts& counts, Report& report);

  Destination& destination_;
  std::string source_;
  AccountLinks links_;
  Status lookup_status_;
  std::map<std::string, ExistingAccount> existing_;     // By account name.
  std::map<std::string, chat::ImportedItem> imported_;  // The people of earlier imports, by Person::key.
  std::map<std::string, chat::AccountId> linked_;       // The people whom this import links, by Person::key.
  // The accounts of the people in `imported_` and `linked_`, by their user name in the export. An account
  // from an earlier import may since have been deleted.
  std::map<std::string, MatchedAccount> matched_;
  // The user names of the export's people who have no account yet, and whose name already belongs to an
  // existing account. Names are compared after to_account_characters(). Bots and people with Role::unlisted
  // are left out.
  std::vector<std::string> taken_names_;
  std::vector<chat::AccountId> ids_;
  std::map<std::string, chat::AccountId> ids_by_name_;
  std::set<chat::AccountId> deleted_;
  std::set<chat::AccountId> erased_;
};

}  // namespace parley::importer
