#include "chat/tables/visibility_and_views.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/model/byte_encoding.h"
#include "chat/model/message_content.h"

namespace parley::chat {
namespace {

Pair parties_of(Store& store, const MessagePlace& place) {
  const auto pair = store.conversations.members(place.conversation);
  if (!pair) {
    throw_damaged("message " + std::to_string(place.id.value()) + " has no conversation");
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

// A visitor that builds the events for each kind of EventRecord payload.
class Expansion {
 public:
  Expansion(const EventRecord& record, Store& store, AccountId only)
      : record_(record), store_(store), only_(only), author_name_(store.name_of(record.author)) {}

  void operator()(const EventRecord::Read& read) {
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
  void operator()(const EventRecord::Deleted& deleted) {
    add({record_.author}, MessagesDeleted{.message_ids = deleted.ids});
  }
  void operator()(const EventRecord::Gone& gone) {
    add(gone.told, AccountGone{.account = record_.author, .name = author_name_});
  }
  void operator()(const EventRecord::OfMessage& changed) {
    const auto place = store_.messages.place(changed.message);
    Event event;
    if (place && (only_.is_none() || sees(store_, only_, *place)) && address(event, store_, *place)) {
      add(std::move(event.audience),
          MessageChanged{to_message(store_, *store_.messages.find(place->id), {}), changed.change,
                         author_name_, changed.emoji},
          std::move(event.room));
    }
  }
  void operator()(const EventRecord::OfRoom& changed) {
    if (only_.is_none() || store_.rooms.seat(changed.room, only_)) {
      add({},
          RoomChanged{*existing_room(store_, changed.room), changed.change, author_name_, changed.accounts,
                      store_.files.picture_of(holder(changed.room))},
          store_.rooms.listeners(changed.room));
    }
    // Removed accounts are no longer in the member list. They get their own event, which has only the room's
    // id.
    if (changed.change == MemberChange::remove) {
      add(changed.accounts,
          RoomChanged{{.id = changed.room}, changed.change, author_name_, changed.accounts});
    }
  }
  void operator()(const SeatChanged& changed) { add({record_.author}, changed); }
  void operator()(const EventRecord::OfProfile&) {
    add({}, ProfileChanged{profile_of(store_, record_.author)});
  }
  [[nodiscard]] std::vector<SharedEvent> take() { return std::move(events_); }

 private:
  void add(std::vector<AccountId> audience, decltype(Event::what) what, Listeners room = {}) {
    events_.push_back(std::make_shared<const Event>(
        Event{record_.position, std::move(audience), record_.author,
              record_.request_id.is_none() ? "" : base::to_string(record_.request_id), std::move(what),
              std::move(room)}));
  }

  const EventRecord& record_;
  Store& store_;
  AccountId only_;
  std::string author_name_;
  std::vector<SharedEvent> events_;
};

}  // namespace

bool sees(Store& store, AccountId account, const MessagePlace& place) {
  if (place.lane == kLaneOfRoom) {
    const auto seat = store.rooms.seat(place.conversation, account);
    return seat && place.id > seat->reads_after;
  }
  const Pair pair = parties_of(store, place);
  const AccountId recipient = recipient_in(pair, place.lane);
  // Messages that a deleted account received are hidden from the sender too.
  return pair.has(account) && store.is_alive(recipient) &&
         (place.lane & (account == recipient ? kLaneHiddenFromRecipient : kLaneHiddenFromSender)) == 0;
}

std::vector<Lane> lanes_of(Store& store, AccountId account, const Pair& pair) {
  std::vector<Lane> lanes = received_lanes(pair, account, false);
  if (store.is_alive(pair.peer_of(account))) {
    const auto sent = sent_lanes(pair, account);
    lanes.insert(lanes.end(), sent.begin(), sent.end());
  }
  return lanes;
}

std::expected<Seat, Verdict> seat_in(Store& store, RoomId room, AccountId account) {
  if (const auto seat = store.rooms.seat(room, account)) {
    return *seat;
  }
  const auto found = store.rooms.find(room);
  return std::unexpected(found && !found->by_invitation ? Verdict::not_in_room : Verdict::no_such_room);
}

bool is_unknown_to(Store& store, RoomId room, AccountId account) {
  return seat_in(store, room, account) == std::unexpected(Verdict::no_such_room);
}

bool owns(Store& store, const Seat& seat) {
  return seat.is_owner || store.access.standing(seat.account) == Standing::admin;
}

Message to_plain_message(Store& store, MessageRow row, AccountId viewer) {
  Message message{.id = row.place.id,
                  .conversation = row.place.conversation,
                  .sender = row.sender,
                  .sender_name = store.name_of(row.sender),
                  .body = std::move(row.body),
                  .sent_at_unix_ms = row.sent_at_unix_ms,
                  .read = (row.place.lane & kLaneRead) != 0};
  if (row.place.lane == kLaneOfRoom) {
    message.recipient_name = existing_room(store, row.place.conversation)->name;
  } else {
    message.recipient = recipient_in(parties_of(store, row.place), row.place.lane);
    message.recipient_name = store.name_of(message.recipient);
  }
  if (viewer.is_none() || viewer == row.sender) {
    message.request_id = base::to_string(row.request_id);
  }
  return message;
}

Message to_message(Store& store, MessageRow row, AccountId viewer) {
  Message message = to_plain_message(store, std::move(row), viewer);
  if (const auto details = store.details.find(message.id)) {
    message.details = to_details(store, *details, viewer);
  }
  return message;
}

SharedDetails to_details(Store& store, const DetailRow& row, AccountId viewer) {
  ByteReader mentioned(row.mentioned);
  MessageDetails details{row.version,
                         quote_of(store, row.reply_to),
                         row.edited_at_unix_ms,
                         row.is_retracted,
                         !row.pinned_in.is_none(),
                         {},
                         mentioned.take_ids<AccountId>(),
                         store.files.used_by(holder(row.message))};
  if (!viewer.is_none() && !details.reply_to.sender.is_none() &&
      !sees(store, viewer, *store.messages.place(row.reply_to))) {
    details.reply_to = {.id = row.reply_to};
  }
  for (const ReactionRow& one : store.details.reactions(row.message)) {
    const auto same = std::ranges::find(details.reactions, one.emoji, &Reaction::emoji);
    Reaction& reaction = same != details.reactions.end() ? *same : details.reactions.emplace_back(one.emoji);
    reaction.accounts.push_back(one.account);
    if (reaction.names.size() < base::kMaxNamesShown) {
      reaction.names.push_back(store.name_of(one.account));
    }
  }
  return SharedDetails(std::move(details));
}

Quote quote_of(Store& store, MessageId id) {
  const auto row = id.is_none() ? std::nullopt : store.messages.find(id);
  if (!row || (row->place.lane != kLaneOfRoom &&
               !store.is_alive(recipient_in(parties_of(store, row->place), row->place.lane)))) {
    return {.id = id};
  }
  return {id, row->sender, store.name_of(row->sender), quote_text(row->body), row->sent_at_unix_ms};
}

Profile profile_of(Store& store, AccountId account) {
  ProfileRow row = store.profiles.find(account);
  return {account,
          store.name_of(account),
          std::move(row.display_name),
          std::move(row.about),
          store.is_alive(account),
          store.files.picture_of(holder(account))};
}

bool address(Event& event, Store& store, const MessagePlace& place) {
  if (place.lane == kLaneOfRoom) {
    event.room = store.rooms.listeners(place.conversation);
    return true;
  }
  const Pair pair = parties_of(store, place);
  event.audience = {sender_in(pair, place.lane), recipient_in(pair, place.lane)};
  event.audience.resize(pair.is_self() ? 1 : 2);
  std::erase_if(event.audience,
                [&](AccountId account) { return !store.is_alive(account) || !sees(store, account, place); });
  return !event.audience.empty();
}

std::vector<SharedEvent> expand(const EventRecord& record, Store& store, AccountId only) {
  Expansion expansion(record, store, only);
  std::visit(expansion, record.what);
  return expansion.take();
}

}  // namespace parley::chat
