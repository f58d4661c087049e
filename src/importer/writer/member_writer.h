// MemberWriter adds the members of one source conversation to the rooms and groups that hold its history. It
// runs after the messages are written, so a new room has its messages before it appears in its members'
// lists. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "importer/writer/placement.h"

namespace parley::importer {

class MemberWriter {
 public:
  MemberWriter(const WriterContext& context, const Placement& placement, ConversationId conversation);

  // Call this for each message, in order. In a room that hides its past, these calls find the first message
  // that each member may see.
  void observe(const Message& message);
  [[nodiscard]] Status write(const Placement::Part& part);

 private:
  // The import keys of the last message that is hidden from a member, and of the first message that the
  // member may see. Both keys are empty until observe() has received a message that the member may see.
  struct Boundary {
    std::string last_hidden_key;
    std::string first_visible_key;
  };

  // Returns the candidates whom no import has added to the room yet, owners first.
  [[nodiscard]] Result<std::vector<PersonId>> not_yet_added(const std::vector<PersonId>& candidates,
                                                            chat::RoomId room);
  // Returns the id up to which the room's messages must be hidden from the person.
  [[nodiscard]] Result<chat::MessageId> hidden_up_to(PersonId person);
  [[nodiscard]] Status add(chat::RoomId room, std::span<const PersonId> people);

  const WriterContext& context_;
  const Placement& placement_;
  const Conversation& conversation_;
  std::string title_;
  std::int64_t newest_message_unix_ms_ = 0;  // Among the conversation's messages in this export.
  std::string previous_key_;                 // The key of the last message that was observed.
  // One entry for each value of Conversation::visible_after.
  std::map<std::int64_t, Boundary> boundaries_;
};

}  // namespace parley::importer
