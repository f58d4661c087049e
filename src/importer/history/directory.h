// The Directory holds an export's people and conversations in memory. It gives new accounts and rooms valid,
// unique names, and makes those accounts and rooms fit Parley's limits. It records changes, such as a
// different name or a shortened description, in the import's Report. Not thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "importer/history/names.h"
#include "importer/model/report.h"
#include "importer/model/types.h"

namespace parley::importer {

// A person's role in the source chat. `unlisted` is a person whom the export mentions but does not list.
enum class Role : std::uint8_t { member, admin, guest, unlisted };

class Directory {
 public:
  explicit Directory(Report& report);

  struct FoundAccount {
    std::string name;
    bool has_changed = false;  // See Person::has_changed.
  };
  // Returns the person's existing account in the destination chat, if any. `person.name` is still the user
  // name from the export.
  using AccountFinder = std::function<std::optional<FoundAccount>(const Person& person, Role role)>;
  // Reserves `taken_names`, so that no new account gets one of them, and sets the function that finds a
  // person's existing account. Call this before the first person is added. A person's name is chosen when the
  // person is added, and cannot change later, because the texts of messages mention people by name.
  void use_existing_accounts(const std::vector<std::string>& taken_names, AccountFinder find_account);

  // If a person or a room with the same key exists, add_person() and add_room() return its id instead of
  // adding another.
  PersonId add_person(Person person, Role role);
  // `room.members` must be empty; add the members with add_member(). If the room's name is taken and `team`
  // is not empty, the room is named "NAME (TEAM)".
  ConversationId add_room(Conversation room, std::string_view team = {});

  // Returns the person with this key. If the export does not list that person, adds a disabled account.
  PersonId find_or_add_person(const std::string& key);
  // Returns the direct or group conversation of exactly these people. If a group would have too many people
  // or a bot, returns a private room instead. If the list is empty, returns an id for which is_none() is
  // true.
  ConversationId find_or_add_conversation_of(const std::vector<std::string>& person_keys);
  void add_member(ConversationId room, PersonId member, bool is_owner);
  void make_private(ConversationId room);
  void mark_departed(ConversationId group, PersonId member);
  // Returns the private room for the messages that third parties, such as bots, wrote into a direct
  // conversation.
  ConversationId find_or_add_room_for_outsiders(ConversationId direct);

  // Declares that the key of each message has the form "TIME:AUTHOR", where AUTHOR is the key of a person. To
  // keep message keys unique, the importer may append a suffix that starts with "#" or "+". The suffix is not
  // part of AUTHOR.
  //
  // After this declaration, the importer replaces AUTHOR with the id of the author's account when it builds a
  // message's import key. A repeated import then recognizes the message even if the author has been renamed
  // in the source chat.
  void set_message_keys_name_authors() { message_keys_name_authors_ = true; }
  [[nodiscard]] bool message_keys_name_authors() const { return message_keys_name_authors_; }

  // If the key is unknown, these functions return an id for which is_none() is true.
  [[nodiscard]] PersonId find_person(std::string_view key) const;
  [[nodiscard]] ConversationId find_conversation(std::string_view key) const;

  [[nodiscard]] const Person& at(PersonId id) const { return people_.at(id.value() - 1); }
  [[nodiscard]] const Conversation& at(ConversationId id) const { return conversations_.at(id.value() - 1); }
  [[nodiscard]] const std::vector<Person>& people() const { return people_; }
  [[nodiscard]] const std::vector<Conversation>& conversations() const { return conversations_; }
  // Returns a name for the conversation in the report, such as "#general" or "ann + bob".
  [[nodiscard]] std::string title(ConversationId id) const;

 private:
  ConversationId insert(Conversation conversation);
  ConversationId insert_room_owned_by(const std::set<PersonId>& owners, std::string key, std::string name);
  void prepare_new_account(Person& person, Role role);
  [[nodiscard]] std::string join_names(const std::set<PersonId>& people) const;
  // Returns `text` as one line of at most `max_chars` characters. `subject` names it in the report.
  std::string fit_line(std::string_view text, std::size_t max_chars, std::string_view subject);

  Report& report_;
  AccountFinder find_account_;
  bool message_keys_name_authors_ = false;
  std::vector<Person> people_;
  std::vector<Conversation> conversations_;
  std::map<std::string, PersonId, std::less<>> people_by_key_;
  std::map<std::string, ConversationId, std::less<>> conversations_by_key_;
  std::map<PersonId, std::size_t> room_counts_;
  UniqueNames account_names_;
  UniqueNames room_names_;
};

}  // namespace parley::importer
