// Applies the commands for rooms: creating and updating a room, changing its members and owners, and setting
// a member's read position.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult Turn::apply(const CreateRoom& command) {
  const AccountId maker = command.authority.account;
  if (!store_.rooms.with_key(command.name.key).is_none()) {
    return refuse(Verdict::room_name_taken);
  }
  if (store_.rooms.count_seats_of(maker) >= base::kMaxRoomsPerAccount) {
    return refuse(Verdict::too_many_seats);
  }
  const RoomId id(position_.value());
  store_.rooms.insert({id, command.name.shown, command.topic, command.by_invitation, command.hides_past},
                      command.name.key);
  store_.rooms.insert_seats(id, {Seat{id, maker, position_, {}, MessageId(position_.value()), true}});
  return done(command, EventRecord::OfRoom{id, MemberChange::add, {maker}});
}

CommandResult Turn::apply(const UpdateRoom& command) {
  const auto seat = seat_in(store_, command.room, command.authority.account);
  if (!seat || !owns(store_, *seat)) {
    return refuse(seat ? Verdict::not_owner : seat.error());
  }
  const auto before = store_.rooms.find(command.room);
  Room room = *before;
  if (command.name) {
    if (const RoomId other = store_.rooms.with_key(command.name->key); !other.is_none() && other != room.id) {
      return refuse(Verdict::room_name_taken);
    }
    room.name = command.name->shown;
  }
  room.topic = command.topic.value_or(room.topic);
  room.by_invitation = command.by_invitation.value_or(room.by_invitation);
  room.is_archived = command.archived.value_or(room.is_archived);
  if (room == *before) {
    return done(seat->account);
  }
  store_.rooms.update(room, command.name ? std::optional(command.name->key) : std::nullopt);
  return done(command, EventRecord::OfRoom{room.id});
}

CommandResult Turn::apply(const JoinOrLeave& command) {
  std::vector<AccountId> self = {command.authority.account};
  const auto seat = seat_in(store_, command.room, self.front());
  if (!seat && seat.error() == Verdict::no_such_room) {
    return refuse(seat.error());
  }
  if (seat.has_value() == command.joins) {
    return done(self.front());
  }
  const auto room = store_.rooms.find(command.room);
  // Only an admin may join an archived room that has no possible owner left. The first account to join
  // becomes the owner, and could delete all the archived messages.
  if (command.joins && room->is_archived && owner_candidates(room->id, 1).empty() &&
      !may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  if (!command.joins) {
    remove_members(command.room, self);
  } else if (const Verdict added = add_members(*room, self, {}); added != Verdict::done) {
    return refuse(added);
  }
  return done(command, EventRecord::OfRoom{command.room,
                                           command.joins ? MemberChange::add : MemberChange::remove, self});
}

CommandResult Turn::apply(const ChangeMembers& command) {
  const auto seat = seat_in(store_, command.room, command.authority.account);
  if (!seat) {
    return refuse(seat.error());
  }
  const auto room = store_.rooms.find(command.room);
  const bool adds = command.change == MemberChange::add;
  if ((!adds || room->by_invitation) && !owns(store_, *seat)) {
    return refuse(Verdict::not_owner);
  }
  std::vector<AccountId> accounts = command.accounts;
  Verdict verdict = Verdict::done;
  if (adds) {
    verdict = add_members(*room, accounts, may_administer(command.authority) ? AccountId() : seat->account);
  } else if (!std::ranges::all_of(
                 accounts, [&](AccountId one) { return store_.rooms.seat(room->id, one).has_value(); })) {
    verdict = Verdict::no_such_member;
  } else if (command.change == MemberChange::remove) {
    remove_members(room->id, accounts);
  } else {
    verdict = set_owners(room->id, accounts, command.change == MemberChange::make_owner);
  }
  if (verdict != Verdict::done) {
    return refuse(verdict);
  }
  return accounts.empty() ? done(seat->account)
                          : done(command, EventRecord::OfRoom{room->id, command.change, accounts});
}

Verdict Turn::add_members(const Room& room, std::vector<AccountId>& accounts, AccountId added_by) {
  if (!std::ranges::all_of(accounts, [&](AccountId one) { return store_.is_alive(one); })) {
    return Verdict::no_such_account;
  }
  std::erase_if(accounts, [&](AccountId one) { return store_.rooms.seat(room.id, one).has_value(); });
  if (room.member_count + accounts.size() > base::kMaxRoomMembers) {
    return Verdict::too_many_seats;
  }
  const bool is_limited = !added_by.is_none() && has_format(StateFormat::fourth);
  const MessageId now(position_.value());
  std::vector<Seat> seats;
  for (const AccountId account : accounts) {
    const std::size_t rooms = store_.rooms.count_seats_of(account);
    if (rooms >= base::kMaxRoomsPerAccount) {
      return Verdict::too_many_seats;
    }
    if (is_limited && (rooms >= kMaxRoomsWhenAdded ||
                       store_.rooms.count_additions(account, added_by) >= kMaxPendingAdditions)) {
      return Verdict::too_many_additions;
    }
    seats.push_back(
        {room.id, account, position_, room.hides_past ? now : MessageId(), now, room.member_count == 0});
  }
  store_.rooms.insert_seats(room.id, seats);
  if (is_limited) {
    for (const AccountId account : accounts) {
      store_.rooms.insert_addition(account, room.id, added_by);
    }
  }
  if (has_format(StateFormat::fourth)) {
    ensure_owner(room.id);  // All earlier members may be disabled.
  }
  return Verdict::done;
}

Verdict Turn::set_owners(RoomId room, std::vector<AccountId>& accounts, bool are_owners) {
  std::erase_if(accounts,
                [&](AccountId one) { return store_.rooms.seat(room, one)->is_owner == are_owners; });
  const auto stays_owner = [&](const Seat& seat) {
    return seat.is_owner && std::ranges::find(accounts, seat.account) == accounts.end();
  };
  if (!are_owners && std::ranges::none_of(owner_candidates(room, accounts.size() + 1), stays_owner)) {
    return Verdict::last_owner;
  }
  for (const AccountId account : accounts) {
    Seat seat = *store_.rooms.seat(room, account);
    seat.is_owner = are_owners;
    store_.rooms.update_seat(seat);
  }
  return Verdict::done;
}

void Turn::remove_members(RoomId room, const std::vector<AccountId>& accounts) {
  store_.rooms.erase_seats(room, accounts);
  ensure_owner(room);
  if (const auto left = store_.rooms.find(room); left->member_count == 0 && left->by_invitation) {
    // An empty private room can never be joined again, so clear its key to make its name available.
    store_.rooms.update(*left, "");
  }
}

std::vector<Seat> Turn::owner_candidates(RoomId room, std::size_t limit) {
  return has_format(StateFormat::fourth) ? store_.rooms.first_active_by_rank(room, limit)
                                         : store_.rooms.first_by_rank(room, limit);
}

AccountId Turn::ensure_owner(RoomId room) {
  auto first = owner_candidates(room, 1);
  if (first.empty() || std::exchange(first.front().is_owner, true)) {
    return {};
  }
  store_.rooms.update_seat(first.front());
  return first.front().account;
}

CommandResult Turn::apply(const SetSeat& command) {
  const auto before = seat_in(store_, command.room, command.authority.account);
  if (!before) {
    return refuse(before.error());
  }
  store_.rooms.erase_addition(before->account, before->room);
  Seat seat = *before;
  if (command.read_up_to) {
    const MessageId last =
        store_.messages.last_below(seat.room, kLaneOfRoom, kLastMessageId).value_or(MessageId());
    seat.read_up_to =
        std::max(seat.read_up_to, command.read_up_to->is_none() ? last : std::min(*command.read_up_to, last));
  }
  seat.is_muted = command.muted.value_or(seat.is_muted);
  if (seat.read_up_to == before->read_up_to && seat.is_muted == before->is_muted) {
    return done(seat.account);
  }
  store_.rooms.update_seat(seat);
  return done(command, SeatChanged{seat.room, seat.read_up_to, seat.is_muted});
}

}  // namespace parley::chat
