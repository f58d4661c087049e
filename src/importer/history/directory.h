// The Directory holds an export's people and conversations in memory. Everything in it has a valid, unique
// name and is within Parley's limits. Each change that this requires is recorded in the report. Not
// thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "importer/history/names.h"
#include "importer/model/report.h"
#include "importer/model/types.h"

namespace parley::importer {

// A person's role in the source chat.
enum class Role : std::uint8_t { member, admin, guest, unlisted };

class Directory {
 public:
  explicit Directory(Report& report);

  // If a person or a room with the same key exists, add_person() and add_room() return its id instead of
  // adding another.
  PersonId add_person(Person person, Role role);
  // The room must have no members yet. If its name is taken and `team` is not empty, the room is named "NAME
  // (TEAM)".
  ConversationId add_room(Conversation room, std::string_view team = {});

  // Returns the person with this key. If the export does not list that person, adds a disabled account.
  PersonId find_or_add_person(const std::string& key);
  // Returns the direct or group conversation of exactly these people, or no id if the list is empty.
  ConversationId find_or_add_conversation_of(const std::vector<std::string>& person_keys);
  void add_member(ConversationId room, PersonId member, bool is_owner);
  void make_private(ConversationId room);

  // These return no id if the key is unknown.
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
  [[nodiscard]] std::string join_names(const std::set<PersonId>& people) const;
  // Returns `text` as one line of at most `max_chars` characters. `subject` names it in the report.
  std::string fit_line(std::string_view text, std::size_t max_chars, std::string_view subject);

  Report& report_;
  std::vector<Person> people_;
  std::vector<Conversation> conversations_;
  std::map<std::string, PersonId, std::less<>> people_by_key_;
  std::map<std::string, ConversationId, std::less<>> conversations_by_key_;
  std::map<PersonId, std::size_t> room_counts_;
  UniqueNames account_names_;
  UniqueNames room_names_;
};

}  // namespace parley::importer
