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

  // Call this for each message, in order. In a room that hides its past, these calls find the last message
  // that each member must not see.
  void observe(const Message& message);
  [[nodiscard]] Status write(const Placement::Part& part);

 private:
  // Returns the candidates whom no import has added to the room yet, owners first.
  [[nodiscard]] Result<std::vector<PersonId>> not_yet_added(const std::vector<PersonId>& candidates,
                                                            chat::RoomId room);
  [[nodiscard]] Result<chat::MessageId> last_hidden_message(PersonId person);
  [[nodiscard]] Status add(chat::RoomId room, std::span<const PersonId> people);

  const WriterContext& context_;
  const Placement& placement_;
  const Conversation& conversation_;
  std::string title_;
  // The values of Conversation::visible_after divide the messages into ranges. For the end of each range,
  // this map holds the key of the range's last message, or an empty string if the range has no messages.
  std::map<std::int64_t, std::string> last_keys_;
};

}  // namespace parley::importer
