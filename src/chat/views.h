// Private to chat: who sees what, and rows as they are shown. Apply, queries, replays and search all ask
// here.
#pragma once

#include <expected>
#include <vector>

#include "chat/store.h"

namespace parley::chat {

[[nodiscard]] bool sees(Store& store, AccountId account, const MessagePlace& place);
// Those of a direct conversation that it sees.
[[nodiscard]] std::vector<Lane> lanes_of(Store& store, AccountId account, const Pair& pair);
// Its seat, or why it has none: a room by invitation does not exist for others.
[[nodiscard]] std::expected<Seat, Verdict> seat_in(Store& store, RoomId room, AccountId account);
[[nodiscard]] bool is_unknown_to(Store& store, RoomId room, AccountId account);
// An admin counts as an owner.
[[nodiscard]] bool owns(Store& store, const Seat& seat);

// As `viewer` sees it (request_id only to its author; none: kept for the event).
[[nodiscard]] Message to_message(Store& store, MessageRow row, AccountId viewer);
// The same without a statement, and so without details.
[[nodiscard]] Message to_plain_message(Store& store, MessageRow row, AccountId viewer);
[[nodiscard]] SharedDetails to_details(Store& store, const DetailRow& row, AccountId viewer = {});
[[nodiscard]] Quote quote_of(Store& store, MessageId id);
[[nodiscard]] Profile profile_of(Store& store, AccountId account);

// Gives it to those who see the message. False: nobody does.
[[nodiscard]] bool address(Event& event, Store& store, const MessagePlace& place);
// With disjoint audiences. `only`: what is not for this account may be left out.
[[nodiscard]] std::vector<SharedEvent> expand(const EventRecord& record, Store& store, AccountId only = {});

}  // namespace parley::chat
