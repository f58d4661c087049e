// Decides which accounts can see which messages and rooms, and converts rows to the values that clients are
// shown. The command executor, queries, replays and search all use these functions, so they follow the same
// rules. Private to chat.
#pragma once

#include <expected>
#include <vector>

#include "chat/tables/store.h"

namespace parley::chat {

[[nodiscard]] bool can_see(Store& store, AccountId account, const MessageLocation& location);
// Whether `account` may read the room without joining it: the room is public and does not hide its past, and
// the account is not a bot.
[[nodiscard]] bool allows_preview(Store& store, RoomId room, AccountId account);
// Whether `account` is shown the text of the message at `location` when another message quotes it.
[[nodiscard]] bool can_see_quote_of(Store& store, AccountId account, const MessageLocation& location);
// Whether `account` is a member of the room, or one of the two accounts of the direct conversation.
[[nodiscard]] bool is_in_conversation(Store& store, AccountId account, ConversationId conversation);
// Returns the lanes of a direct conversation that must be read to list its messages. A lane is identified by
// a number whose bits are flags (see chat/model/lanes.h). `lanes` lists the wanted lanes, which must not have
// the flag kLaneThreadOnly. Each of them has a counterpart that has this flag and holds thread-only replies.
// Depending on `replies`, the result has the wanted lanes, their counterparts, or both. The result may omit
// empty lanes.
[[nodiscard]] std::vector<Lane> select_lanes(Store& store, ConversationId conversation,
                                             std::vector<Lane> lanes,
                                             ThreadReplies replies = ThreadReplies::included);
// Returns the lanes of a direct conversation that `account` can see.
[[nodiscard]] std::vector<Lane> visible_lanes(Store& store, AccountId account,
                                              const DirectConversationRow& row,
                                              ThreadReplies replies = ThreadReplies::included);
// Returns the account's membership in the room. A non-member gets not_in_room for a public room, and
// no_such_room for a private room, so that the room appears not to exist. A bot that is not a member always
// gets no_such_room.
[[nodiscard]] std::expected<RoomMembership, Verdict> require_membership(Store& store, RoomId room,
                                                                        AccountId account);
// Whether the room does not exist, or appears not to exist to `account` (see require_membership()).
[[nodiscard]] bool is_room_hidden_from(Store& store, RoomId room, AccountId account);
// Whether the member has the rights of a room's owner: the member is an owner, or is an admin and the room is
// not a group.
[[nodiscard]] bool has_owner_rights(Store& store, const RoomMembership& membership);

// Returns the message as `viewer` sees it. The request id is included only if `viewer` is the author. Pass
// none as `viewer` to get the unfiltered message for an event.
//
// Readers cache the result. If you make the result depend on another table, update ChangeRecorder. If you
// make it depend on `viewer` in a new way, update EncodedMessageCache.
[[nodiscard]] Message to_message(Store& store, MessageRow row, AccountId viewer);
// Like to_message(), but saves a query by omitting the MessageDetails (quote, reactions, files and so on).
[[nodiscard]] Message to_message_without_details(Store& store, MessageRow row, AccountId viewer);
// Sets the fields `mentioned` and `mentions_here` of `details` from the stored mentions.
void set_mentions(MessageDetails& details, const StoredMentions& mentions);
// Returns the quote that a reply to this message shows. If the message is no longer available, the quote has
// only its id.
[[nodiscard]] Quote quote_of(Store& store, MessageId id);
[[nodiscard]] Quote quote_of(Store& store, const MessageRow& row);
// Like quote_of(), but for an event, whose recipients all share one quote. Also sets `hidden_from`, which
// lists the accounts that must not be shown the quoted text.
[[nodiscard]] Quote shared_quote_of(Store& store, const MessageRow& row);
[[nodiscard]] Profile profile_of(Store& store, AccountId account);

// Sets the audience of `event`, which is about the message at `location`. For a message in a room, the
// audience is the room's members. For a direct message, the audience is the accounts that can see the
// message. Returns false only for a direct message that no account can see.
[[nodiscard]] bool set_event_audience(Event& event, Store& store, const MessageLocation& location);
// Converts a stored event record to one or more events. No account is in the audience of more than one of
// them. A caller that needs the events of just one account can pass that account as `only`. The function may
// then omit the events of other accounts.
[[nodiscard]] std::vector<SharedEvent> expand_event(const EventRecord& record, Store& store,
                                                    AccountId only = {});

}  // namespace parley::chat
