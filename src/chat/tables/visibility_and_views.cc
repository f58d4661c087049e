#include "chat/tables/visibility_and_views.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/model/byte_encoding.h"
#include "chat/model/message_content.h"

namespace parley::chat {
namespace {

AccountPair accounts_of(Store& store, const MessageLocation& location) {
  const auto pair = store.conversations.members(location.conversation);
  if (!pair) {
    throw_damaged("message " + std::to_string(location.id.value()) + " has no conversation");
  }
  return *pair;
}

std::shared_ptr<const Room> existing_room(Store& store, RoomId id) {
  auto room = store.rooms.find(id);
  if (!room) {
    throw_damaged("room " + std::to_string(id.value()) + " is missing");
  }
  return room;
}

// Returns the quote of message `id`. If the viewer may not read that message, the quote has only the id. A
// viewer who is not a member of the message's room may read it if the room allows previews.
Quote quote_for_viewer(Store& store, MessageId id, AccountId viewer) {
  const auto row = id.is_none() ? std::nullopt : store.messages.find(id);
  if (row && viewer.is_none()) {
    return shared_quote_of(store, *row);
  }
  const bool is_shown = row && can_see_quote_of(store, viewer, row->location);
  return is_shown ? quote_of(store, *row) : Quote{.id = id};
}

// Groups the message's reactions by emoji. If an emoji occurs in several spellings (see reaction_key()), the
// result uses the spelling of the earliest reaction.
std::vector<Reaction> reactions_to(Store& store, MessageId message) {
  std::vector<Reaction> reactions;
  std::vector<std::string> keys;  // One for each element of `reactions`.
  for (const ReactionRow& row : store.details.reactions(message)) {
    std::string key = store.format >= StateFormat::v5_activity ? reaction_key(row.emoji) : row.emoji;
    const auto index = static_cast<std::size_t>(std::ranges::find(keys, key) - keys.begin());
    if (index == keys.size()) {
      keys.push_back(std::move(key));
      reactions.emplace_back(row.emoji);
    }
    Reaction& reaction = reactions[index];
    // List each account only once. Before format 5, an account could react with several spellings of one
    // emoji.
    if (std::ranges::find(reaction.accounts, row.account) != reaction.accounts.end()) {
      continue;
    }
    reaction.accounts.push_back(row.account);
    if (reaction.names.size() < base::kMaxNamesShown) {
      reaction.names.push_back(store.name_of(row.account));
    }
  }
  return reactions;
}

SharedDetails to_details(Store& store, const MessageDetailRow& row, Lane lane, AccountId viewer) {
  const MessageId thread = store.threads.thread_of(row.message);
  // If a reply in a thread quotes no message, report the thread's first message as its quote. Clients without
  // support for threads then show which message the reply belongs to.
  const MessageId quoted = row.reply_to.is_none() && !row.is_retracted ? thread : row.reply_to;
  MessageDetails details{.version = row.version,
                         .reply_to = quote_for_viewer(store, quoted, viewer),
                         .edited_at_unix_ms = row.edited_at_unix_ms,
                         .is_retracted = row.is_retracted,
                         .is_pinned = !row.pinned_in.is_none(),
                         .reactions = reactions_to(store, row.message),
                         .files = store.files.used_by(holder(row.message)),
                         .thread_id = thread,
                         .is_thread_only = is_thread_only(lane)};
  set_mentions(details, StoredMentions::decode(row.mentioned));
  if (const ThreadRow summary = thread.is_none() ? store.threads.find(row.message) : ThreadRow{};
      summary.reply_count > 0) {
    details.thread = {summary.reply_count, decode_ids<AccountId>(summary.participants),
                      quote_for_viewer(store, summary.last_reply, viewer)};
  }
  return SharedDetails(std::move(details));
}

// A visitor that builds the events for each kind of EventRecord payload.
class EventExpander {
 public:
  EventExpander(const EventRecord& record, Store& store, AccountId only)
      : record_(record), store_(store), only_(only), author_name_(store.name_of(record.author)) {}

  void operator()(const EventRecord::ReadPayload& read) {
    std::vector<MessageId> all;
    for (const auto& group : read.groups) {
      all.insert(all.end(), group.ids.begin(), group.ids.end());
    }
    std::ranges::sort(all);
    add({record_.author}, MessagesRead{.message_ids = std::move(all), .reader_name = author_name_});
    for (const auto& group : read.groups) {
      if (!group.sender.is_none()) {
        add({group.sender}, MessagesRead{.message_ids = group.ids, .reader_name = author_name_});
      }
    }
  }
  void operator()(const EventRecord::DeletedPayload& deleted) {
    MessagesDeleted payload{deleted.ids, deleted.conversation, deleted.changed_ids};
    if (deleted.conversation.is_none()) {
      add({record_.author}, std::move(payload));
    } else {
      add_for_members(deleted.conversation, std::move(payload));
    }
  }
  void operator()(const EventRecord::AccountDeletedPayload& deleted) {
    add(deleted.notified, AccountDeleted{.account = record_.author, .name = author_name_});
  }
  void operator()(const EventRecord::MessagePayload& changed) {
    const auto location = store_.messages.location(changed.message);
    Event event;
    if (location && (only_.is_none() || can_see(store_, only_, *location)) &&
        set_event_audience(event, store_, *location)) {
      add(std::move(event.audience),
          MessageChanged{to_message(store_, *store_.messages.find(location->id), {}), changed.change,
                         author_name_, changed.emoji},
          std::move(event.room_members));
    }
  }
  void operator()(const EventRecord::RoomPayload& changed) {
    if (only_.is_none() || store_.rooms.find_membership(changed.room, only_)) {
      add({},
          RoomChanged{*existing_room(store_, changed.room), changed.change, author_name_, changed.accounts,
                      store_.files.picture_of(holder(changed.room))},
          store_.rooms.member_list(changed.room));
    }
    // Removed accounts are no longer in the member list. They get their own event, which omits the room's
    // name, topic and settings.
    if (changed.change == MemberChange::remove) {
      add(changed.accounts, RoomChanged{{.id = changed.room},
                                        changed.change,
                                        author_name_,
                                        changed.accounts,
                                        FileId(),
                                        store_.erasures.is_deleted(changed.room)});
    }
  }
  void operator()(const MemberStateChanged& changed) { add({record_.author}, changed); }
  void operator()(const PersonalChange& change) { add({record_.author}, change); }
  void operator()(const EventRecord::LateActivityPayload& late) {
    add(late.accounts, PersonalChange{PersonalChangeKind::late_activity, late.room});
  }
  void operator()(const EventRecord::ImportPayload& imported) {
    add_for_members(imported.conversation,
                    PersonalChange{PersonalChangeKind::history_imported, imported.conversation});
  }
  void operator()(const EventRecord::ProfilePayload&) {
    add({}, ProfileChanged{profile_of(store_, record_.author)});
  }
  [[nodiscard]] std::vector<SharedEvent> take() { return std::move(events_); }

 private:
  void add_for_members(ConversationId conversation, decltype(Event::payload) payload) {
    if (const auto pair = store_.conversations.members(conversation)) {
      add(pair->is_self() ? std::vector{pair->low} : std::vector{pair->low, pair->high}, std::move(payload));
    } else if (only_.is_none() || store_.rooms.find_membership(conversation, only_)) {
      add({}, std::move(payload), store_.rooms.member_list(conversation));
    }
  }
  void add(std::vector<AccountId> audience, decltype(Event::payload) payload,
           RoomMemberList room_members = {}) {
    events_.push_back(std::make_shared<const Event>(
        Event{record_.position, std::move(audience), record_.author,
              record_.request_id.is_none() ? "" : base::to_string(record_.request_id), std::move(payload),
              std::move(room_members)}));
  }

  const EventRecord& record_;
  Store& store_;
  AccountId only_;
  std::string author_name_;
  std::vector<SharedEvent> events_;
};

}  // namespace

bool can_see(Store& store, AccountId account, const MessageLocation& location) {
  if (is_room_lane(location.lane)) {
    const auto membership = store.rooms.find_membership(location.conversation, account);
    return membership && location.id > membership->visible_after;
  }
  const AccountPair pair = accounts_of(store, location);
  const AccountId recipient = recipient_in(pair, location.lane);
  // Messages that a deleted account received are hidden from the sender too.
  return pair.has(account) && store.is_alive(recipient) &&
         (location.lane & (account == recipient ? kLaneHiddenFromRecipient : kLaneHiddenFromSender)) == 0;
}

bool allows_preview(Store& store, RoomId room, AccountId account) {
  const auto found = store.rooms.find(room);
  return found && !found->by_invitation && !found->hides_past && !store.is_bot(account);
}

bool can_see_quote_of(Store& store, AccountId account, const MessageLocation& location) {
  return can_see(store, account, location) || allows_preview(store, location.conversation, account);
}

bool is_in_conversation(Store& store, AccountId account, ConversationId conversation) {
  const auto pair = store.conversations.members(conversation);
  return pair ? pair->has(account) : store.rooms.find_membership(conversation, account).has_value();
}

// Returns the lanes that a query must read to list messages: `lanes` themselves, their counterparts for
// thread-only replies, or both, as `replies` selects.
//
// Each returned lane costs the caller an index lookup, so the counterparts could double the cost of the
// query. But the counterparts have the highest lane numbers, and are empty in most conversations. One lookup
// therefore finds the conversation's highest non-empty lane, and all lanes above it are left out. That
// usually removes other empty lanes as well.
std::vector<Lane> select_lanes(Store& store, ConversationId conversation, std::vector<Lane> lanes,
                               ThreadReplies replies) {
  if (replies == ThreadReplies::hidden) {
    return lanes;
  }
  const Lane highest = store.messages.highest_lane(conversation);
  std::vector<Lane> selected;
  for (const Lane lane : lanes) {
    if (replies == ThreadReplies::included && lane <= highest) {
      selected.push_back(lane);
    }
    if ((lane | kLaneThreadOnly) <= highest) {
      selected.push_back(lane | kLaneThreadOnly);
    }
  }
  return selected;
}

std::vector<Lane> visible_lanes(Store& store, AccountId account, const DirectConversationRow& row,
                                ThreadReplies replies) {
  const AccountPair pair = pair_of(account, row.peer);
  std::vector<Lane> lanes = received_lanes(pair, account, false);
  if (store.is_alive(pair.peer_of(account))) {
    const auto sent = sent_lanes(pair, account);
    lanes.insert(lanes.end(), sent.begin(), sent.end());
  }
  return select_lanes(store, row.conversation, std::move(lanes), replies);
}

std::expected<RoomMembership, Verdict> require_membership(Store& store, RoomId room, AccountId account) {
  if (const auto membership = store.rooms.find_membership(room, account)) {
    return *membership;
  }
  const auto found = store.rooms.find(room);
  const bool is_visible = found && !found->by_invitation && !store.is_bot(account);
  return std::unexpected(is_visible ? Verdict::not_in_room : Verdict::no_such_room);
}

bool is_room_hidden_from(Store& store, RoomId room, AccountId account) {
  return require_membership(store, room, account) == std::unexpected(Verdict::no_such_room);
}

bool has_owner_rights(Store& store, const RoomMembership& membership) {
  return membership.is_owner || (store.access.standing(membership.account) == Standing::admin &&
                                 !existing_room(store, membership.room)->is_group());
}

Message to_message_without_details(Store& store, MessageRow row, AccountId viewer) {
  Message message{.id = row.location.id,
                  .conversation = row.location.conversation,
                  .sender = row.sender,
                  .sender_name = store.name_of(row.sender),
                  .body = std::move(row.body),
                  .sent_at_unix_ms = row.sent_at_unix_ms,
                  .read = (row.location.lane & kLaneRead) != 0};
  message.is_from_bot = store.is_bot(message.sender, message.sender_name);
  if (is_room_lane(row.location.lane)) {
    message.recipient_name = existing_room(store, row.location.conversation)->name;
  } else {
    message.recipient = recipient_in(accounts_of(store, row.location), row.location.lane);
    message.recipient_name = store.name_of(message.recipient);
  }
  if ((viewer.is_none() || viewer == row.sender) && !row.is_imported()) {
    message.request_id = base::to_string(row.request_id);
  }
  return message;
}

Message to_message(Store& store, MessageRow row, AccountId viewer) {
  const Lane lane = row.location.lane;
  Message message = to_message_without_details(store, std::move(row), viewer);
  if (const auto details = store.details.find(message.id)) {
    message.details = to_details(store, *details, lane, viewer);
  }
  return message;
}

void set_mentions(MessageDetails& details, const StoredMentions& mentions) {
  details.mentioned = mentions.all ? std::vector{AccountId()} : mentions.accounts();
  details.mentions_here = mentions.here.has_value();
}

Quote quote_of(Store& store, MessageId id) {
  const auto row = id.is_none() ? std::nullopt : store.messages.find(id);
  return row ? quote_of(store, *row) : Quote{.id = id};
}

Quote quote_of(Store& store, const MessageRow& row) {
  const MessageLocation& location = row.location;
  if (!is_room_lane(location.lane) &&
      !store.is_alive(recipient_in(accounts_of(store, location), location.lane))) {
    return {.id = location.id};
  }
  return {location.id, row.sender, store.name_of(row.sender), quote_text(row.body), row.sent_at_unix_ms};
}

Quote shared_quote_of(Store& store, const MessageRow& row) {
  Quote quote = quote_of(store, row);
  if (!is_room_lane(row.location.lane)) {
    const AccountPair pair = accounts_of(store, row.location);
    for (const AccountId account : {pair.low, pair.high}) {
      if (!can_see(store, account, row.location)) {
        quote.hidden_from.push_back(account);
      }
    }
  }
  return quote;
}

Profile profile_of(Store& store, AccountId account) {
  ProfileRow row = store.profiles.find(account);
  return {account,
          store.name_of(account),
          std::move(row.display_name),
          std::move(row.about),
          store.is_alive(account),
          store.files.picture_of(holder(account)),
          store.is_bot(account)};
}

bool set_event_audience(Event& event, Store& store, const MessageLocation& location) {
  if (is_room_lane(location.lane)) {
    event.room_members = store.rooms.member_list(location.conversation);
    return true;
  }
  const AccountPair pair = accounts_of(store, location);
  event.audience = {sender_in(pair, location.lane), recipient_in(pair, location.lane)};
  event.audience.resize(pair.is_self() ? 1 : 2);
  std::erase_if(event.audience, [&](AccountId account) {
    return !store.is_alive(account) || !can_see(store, account, location);
  });
  return !event.audience.empty();
}

std::vector<SharedEvent> expand_event(const EventRecord& record, Store& store, AccountId only) {
  EventExpander expander(record, store, only);
  std::visit(expander, record.payload);
  return expander.take();
}

}  // namespace parley::chat
