// EventRing holds this node's newest events in order of position, so that a resuming watch can catch up
// without querying the state. It is bounded in events and in bytes, and always contains every event after
// floor().
//
// Not thread-safe. The WatchHub owns it and protects it with a mutex.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "chat/model/event.h"

namespace parley::node {

// Departures records the position at which each account last left, or was removed from, each room.
//
// These positions let a replay from the ring follow the same membership rule as a replay from the state. The
// state replays a room's events only to the present members, from the position at which each joined. An event
// in the ring is instead addressed to the room's members at the time of the event. So a replay from the ring
// must hide a room's events from before the account's last departure.
class Departures {
 public:
  // add() records a departure when its event enters the ring, and forget() removes it when the event is
  // dropped. Both ignore other kinds of event, and must be called in order of position.
  void add(const chat::Event& event);
  void forget(const chat::Event& event);
  // Copies the departures of one account.
  void copy_from(const Departures& other, chat::AccountId account);
  // Whether `event` was addressed to the members of a room that `account` has left since then.
  [[nodiscard]] bool hides(const chat::Event& event, chat::AccountId account) const;

 private:
  std::map<std::pair<chat::AccountId, chat::RoomId>, base::Position> last_;
};

class EventRing {
 public:
  // The ring starts empty, and will contain only events after `floor`.
  EventRing(std::size_t max_events, std::size_t max_bytes, base::Position floor)
      : max_events_(max_events), max_bytes_(max_bytes), floor_(floor), end_(floor) {}

  // Appends `events`, which must be all events after end() up to `applied`. The list may be empty. Drops the
  // oldest events while the ring exceeds its limits. If one of `events` reports that an account or messages
  // were erased, also drops every event up to the last one that might contain the erased content.
  void push(base::Position applied, std::vector<chat::SharedEvent> events);
  // Empties the ring and restarts it after `position`, because the events up to there will never be pushed.
  void skip_to(base::Position position);
  [[nodiscard]] base::Position floor() const { return floor_; }
  [[nodiscard]] base::Position end() const { return end_; }
  // Returns the events after the given position, which must not be below floor().
  [[nodiscard]] std::vector<chat::SharedEvent> events_after(base::Position position) const;
  // The departures among the events in the ring.
  [[nodiscard]] const Departures& departures() const { return departures_; }
  // How many events were examined to remove deleted content. Tests use it to measure that cost.
  [[nodiscard]] std::uint64_t events_examined() const { return events_examined_; }

 private:
  void append(chat::SharedEvent event);
  void drop_oldest();
  // Overwrites the copies and quotes of a message in older events with its `current` content, so that a
  // resuming watch cannot read deleted content.
  void replace_copies(const chat::Message& current);
  void replace_copy_at(base::Position position, const chat::Message& current);

  const std::size_t max_events_;
  const std::size_t max_bytes_;
  base::Position floor_;
  base::Position end_;
  std::size_t bytes_ = 0;
  std::deque<chat::SharedEvent> events_;
  // For each message, the positions of the events that change or quote it. The event that sent a message
  // needs no entry, because its position is the message's id.
  std::set<std::pair<chat::MessageId, base::Position>> references_;
  Departures departures_;
  std::uint64_t events_examined_ = 0;
};

}  // namespace parley::node
