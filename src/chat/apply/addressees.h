// Determines the addressees of a message in a room, which are the members that it mentions or quotes. Private
// to chat, and used only on the apply thread.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/tables/store.h"

namespace parley::chat {

// The members that one version of a message mentions or quotes.
struct Addressees {
  MessageLocation message;
  AccountId sender;
  MessageId thread;  // The thread in which the message is a reply, or none.
  StoredMentions mentions;
  AccountId quoted;  // The author of the quoted message. None before format 5.

  // Returns the kind of activity item that the member gets, or nullopt if the member is not an addressee.
  [[nodiscard]] std::optional<ActivityKind> kind_for(const RoomMember& member) const;
  // Returns, in id order, the accounts that the message quotes, or mentions by name or with @here.
  [[nodiscard]] std::vector<AccountId> individuals() const;
  // Returns the position of the send or the edit that added @all.
  [[nodiscard]] Position all_position() const;
  // Returns the same message without any addressees.
  [[nodiscard]] Addressees cleared() const { return {message, sender, thread}; }
};

// Reads the addressees that a stored message has now.
[[nodiscard]] Addressees addressees_of(Store& store, const MessageRow& message,
                                       const MessageDetailRow& details);

// Looks up which members of the room the mentions in `found` refer to. The proposing node has parsed the
// names in `found` from the message's text. `position` is the position of the send or edit, and `before`
// holds the message's addressees before that command.
[[nodiscard]] StoredMentions resolve_mentions(Store& store, const Addressees& before, const Mentions& found,
                                              Position position);
// Finds the mentions in the body of a SendMessage command that has no `mentions` field, and resolves them to
// members. This behavior must not change, because entries from older releases must keep their effect.
[[nodiscard]] StoredMentions resolve_mentions_in_body(Store& store, const Addressees& before,
                                                      std::string_view body);

}  // namespace parley::chat
