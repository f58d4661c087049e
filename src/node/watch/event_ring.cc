#include "node/watch/event_ring.h"

#include <algorithm>

#include "base/ensure.h"
#include "chat/model/message_content.h"

namespace parley::node {
namespace {

// Returns the room change if `event` notifies accounts that they are no longer in a room, or null for any
// other event.
const chat::RoomChanged* as_departure(const chat::Event& event) {
  const auto* const changed = std::get_if<chat::RoomChanged>(&event.payload);
  return changed != nullptr && changed->change == chat::MemberChange::remove && !event.room_members ? changed
                                                                                                    : nullptr;
}

std::size_t size_bytes(const chat::Event& event) {
  constexpr std::size_t kFixed_bytes = 256;
  std::size_t bytes = kFixed_bytes + event.audience.size() * sizeof(chat::AccountId);
  if (const auto* sent = std::get_if<chat::MessageSent>(&event.payload)) {
    bytes += sent->message.size_bytes() - kFixed_bytes;
  }
  if (const auto* changed = std::get_if<chat::MessageChanged>(&event.payload)) {
    bytes += changed->message.size_bytes();
  }
  // Many events point to the same list of a room's members. To avoid counting that list once per event, count
  // it only in the size of RoomChanged events.
  if (const auto* changed = std::get_if<chat::RoomChanged>(&event.payload);
      changed != nullptr && event.room_members) {
    bytes += changed->room.topic.size() + event.room_members->size() * sizeof(chat::RoomMember);
  }
  if (const auto* departure = as_departure(event)) {
    constexpr std::size_t kMapNode_bytes = 64;
    bytes += departure->accounts.size() * kMapNode_bytes;
  }
  if (const auto* read = std::get_if<chat::MessagesRead>(&event.payload)) {
    bytes += 8 * read->message_ids.size();
  }
  if (const auto* deleted = std::get_if<chat::MessagesDeleted>(&event.payload)) {
    bytes += 8 * deleted->message_ids.size();
  }
  return bytes;
}

auto* message_in(auto& event) {
  auto* const sent = std::get_if<chat::MessageSent>(&event.payload);
  auto* const changed = std::get_if<chat::MessageChanged>(&event.payload);
  return sent != nullptr ? &sent->message : changed != nullptr ? &changed->message : nullptr;
}

// Calls `visit` with the id of each message that `event` refers to:
// - the changed message, if `event` is a MessageChanged
// - every message that the sent or changed message quotes
void for_each_reference(const chat::Event& event, const auto& visit) {
  const chat::Message* const message = message_in(event);
  if (message == nullptr) {
    return;
  }
  if (std::holds_alternative<chat::MessageChanged>(event.payload)) {
    visit(message->id);
  }
  if (message->details && !message->details->reply_to.id.is_none()) {
    visit(message->details->reply_to.id);
  }
  if (message->details && message->details->thread) {
    visit(message->details->thread->last_reply.id);
  }
}

// Returns a copy of `details` in which every quote of the message `quoted` shows that message's current text.
chat::SharedDetails with_current_quotes(chat::MessageDetails details, const chat::Message& quoted) {
  for (chat::Quote* const quote :
       {&details.reply_to, details.thread ? &details.thread->last_reply : nullptr}) {
    if (quote != nullptr && quote->id == quoted.id) {
      quote->text = chat::quote_text(quoted.body);
    }
  }
  return chat::SharedDetails(std::move(details));
}

// Whether the change is a retraction, or is a change of content after which the message has a deleted file.
bool deletes_content(const chat::MessageChanged& changed) {
  const chat::SharedDetails& details = changed.message.details;
  return changed.change == chat::MessageChange::retract ||
         (chat::changes_content(changed.change) && details &&
          std::ranges::any_of(details->files, &chat::File::is_deleted));
}

// Returns the room to whose members `event` is addressed.
chat::RoomId room_of(const chat::Event& event) {
  if (const chat::Message* const message = message_in(event)) {
    return message->conversation;
  }
  if (const auto* const deleted = std::get_if<chat::MessagesDeleted>(&event.payload)) {
    return deleted->conversation;
  }
  if (const auto* const change = std::get_if<chat::PersonalChange>(&event.payload)) {
    return change->conversation;
  }
  return std::get<chat::RoomChanged>(event.payload).room.id;
}

// If `event` reports that content was erased, earlier events may still hold a copy of that content. Returns
// the position of the last event that may hold such a copy, or none.
base::Position last_erased_copy(const chat::Event& event,
                                const std::set<std::pair<chat::MessageId, base::Position>>& references) {
  if (const auto* const changed = std::get_if<chat::ProfileChanged>(&event.payload);
      changed != nullptr && !changed->profile.is_alive) {
    return base::Position(event.position.value() - 1);  // Any event can hold an erased person's name.
  }
  base::Position last;
  if (const auto* const deleted = std::get_if<chat::MessagesDeleted>(&event.payload);
      deleted != nullptr && !deleted->conversation.is_none()) {
    for (const chat::MessageId id : deleted->message_ids) {
      last = std::max(last, base::Position(id.value()));
      for (auto it = references.lower_bound({id, {}}); it != references.end() && it->first == id; ++it) {
        last = std::max(last, it->second);
      }
    }
  }
  return last;
}

base::Position position_of_event(const chat::SharedEvent& event) { return event->position; }

}  // namespace

void Departures::add(const chat::Event& event) {
  if (const auto* const departure = as_departure(event)) {
    for (const chat::AccountId account : departure->accounts) {
      last_[{account, departure->room.id}] = event.position;
    }
  }
}

void Departures::forget(const chat::Event& event) {
  if (const auto* const departure = as_departure(event)) {
    for (const chat::AccountId account : departure->accounts) {
      const auto found = last_.find({account, departure->room.id});
      if (found != last_.end() && found->second == event.position) {
        last_.erase(found);
      }
    }
  }
}

void Departures::copy_from(const Departures& other, chat::AccountId account) {
  last_.insert(other.last_.lower_bound({account, {}}), other.last_.lower_bound({account.next(), {}}));
}

bool Departures::hides(const chat::Event& event, chat::AccountId account) const {
  if (!event.room_members) {
    return false;
  }
  const auto found = last_.find({account, room_of(event)});
  return found != last_.end() && event.position < found->second;
}

void EventRing::push(base::Position applied, std::vector<chat::SharedEvent> events) {
  // A new event can report that content was erased, while earlier events in the ring still contain that
  // content. Those earlier events are dropped. The ring must have no gaps, so all events before them are
  // dropped too. A resuming watch then replays the dropped range from the state instead.
  base::Position erased_through;
  for (chat::SharedEvent& event : events) {
    base::ensure(event->position > end_ || (!events_.empty() && event->position == events_.back()->position),
                 "events must be added in order of position, and each position only once");
    if (const auto* changed = std::get_if<chat::MessageChanged>(&event->payload);
        changed != nullptr && deletes_content(*changed)) {
      replace_copies(changed->message);
    }
    erased_through = std::max(erased_through, last_erased_copy(*event, references_));
    append(std::move(event));
  }
  end_ = applied;
  while (!events_.empty() && (events_.size() > max_events_ || bytes_ > max_bytes_ ||
                              events_.front()->position <= erased_through)) {
    // All events of one position are dropped together, so that the ring has every event after `floor_`.
    floor_ = events_.front()->position;
    while (!events_.empty() && events_.front()->position == floor_) {
      drop_oldest();
    }
  }
}

void EventRing::append(chat::SharedEvent event) {
  for_each_reference(*event, [&](chat::MessageId id) { references_.emplace(id, event->position); });
  departures_.add(*event);
  bytes_ += size_bytes(*event);
  events_.push_back(std::move(event));
}

void EventRing::drop_oldest() {
  const chat::Event& event = *events_.front();
  for_each_reference(event, [&](chat::MessageId id) { references_.erase({id, event.position}); });
  departures_.forget(event);
  bytes_ -= size_bytes(event);
  events_.pop_front();
}

void EventRing::replace_copies(const chat::Message& current) {
  replace_copy_at(base::Position(current.id.value()), current);
  for (auto it = references_.lower_bound({current.id, {}});
       it != references_.end() && it->first == current.id; ++it) {
    replace_copy_at(it->second, current);
  }
}

void EventRing::replace_copy_at(base::Position position, const chat::Message& current) {
  for (chat::SharedEvent& stored : std::ranges::equal_range(events_, position, {}, position_of_event)) {
    ++events_examined_;
    chat::Event event = *stored;
    chat::Message* const message = message_in(event);
    if (message == nullptr) {
      continue;
    }
    if (message->id == current.id) {
      *message = current;
      // `references_` records which events contain or quote each message. Update it, because the new copy can
      // quote different messages than the old copy did. Do not erase the entries for `current` itself,
      // because the calling function is iterating over them.
      for_each_reference(*stored, [&](chat::MessageId id) {
        if (id != current.id) {
          references_.erase({id, position});
        }
      });
      for_each_reference(event, [&](chat::MessageId id) { references_.emplace(id, position); });
    } else if (message->details) {
      message->details = with_current_quotes(*message->details, current);
    }
    bytes_ = bytes_ - size_bytes(*stored) + size_bytes(event);
    stored = std::make_shared<const chat::Event>(std::move(event));
  }
}

void EventRing::skip_to(base::Position position) {
  base::ensure(position >= end_, "the event ring must not move backwards");
  events_.clear();
  references_.clear();
  departures_ = {};
  bytes_ = 0;
  floor_ = position;
  end_ = position;
}

std::vector<chat::SharedEvent> EventRing::events_after(base::Position position) const {
  base::ensure(position >= floor_, "the event ring must still hold the requested events");
  return {std::ranges::upper_bound(events_, position, {}, position_of_event), events_.end()};
}

}  // namespace parley::node
