#include "node/event_ring.h"

#include <algorithm>

#include "base/ensure.h"

namespace parley::node {
namespace {

std::size_t size_bytes(const chat::Event& event) {
  constexpr std::size_t kFixed_bytes = 256;
  std::size_t bytes = kFixed_bytes + event.audience.size() * sizeof(chat::AccountId);
  if (const auto* sent = std::get_if<chat::MessageSent>(&event.what)) {
    bytes += sent->message.size_bytes() - kFixed_bytes;
  }
  if (const auto* changed = std::get_if<chat::MessageChanged>(&event.what)) {
    bytes += changed->message.size_bytes();
  }
  // A list of members counts where it is new.
  if (const auto* changed = std::get_if<chat::RoomChanged>(&event.what); changed != nullptr && event.room) {
    bytes += changed->room.topic.size() + event.room->size() * sizeof(chat::Listener);
  }
  if (const auto* read = std::get_if<chat::MessagesRead>(&event.what)) {
    bytes += 8 * read->message_ids.size();
  }
  if (const auto* deleted = std::get_if<chat::MessagesDeleted>(&event.what)) {
    bytes += 8 * deleted->message_ids.size();
  }
  return bytes;
}

auto* message_in(auto& event) {
  auto* const sent = std::get_if<chat::MessageSent>(&event.what);
  auto* const changed = std::get_if<chat::MessageChanged>(&event.what);
  return sent != nullptr ? &sent->message : changed != nullptr ? &changed->message : nullptr;
}

}  // namespace

void EventRing::forget_text(const chat::Message& retracted) {
  for (auto it = events_.rbegin(); it != events_.rend() && (*it)->position.value() >= retracted.id.value();
       ++it) {
    const chat::Message* const held = message_in(**it);
    const bool quotes = held != nullptr && held->details && held->details->reply_to.id == retracted.id;
    if (!quotes && (held == nullptr || held->id != retracted.id)) {
      continue;
    }
    chat::Event event = **it;
    if (quotes) {
      chat::MessageDetails details = *held->details;
      details.reply_to.text = retracted.body;
      message_in(event)->details = chat::SharedDetails(std::move(details));
    } else {
      *message_in(event) = retracted;
    }
    bytes_ = bytes_ - size_bytes(**it) + size_bytes(event);
    *it = std::make_shared<const chat::Event>(std::move(event));
  }
}

void EventRing::push(base::Position applied, std::vector<chat::SharedEvent> events) {
  for (chat::SharedEvent& event : events) {
    base::ensure(event->position > end_ || (!events_.empty() && event->position == events_.back()->position),
                 "events come in order of position, each position once");
    if (const auto* changed = std::get_if<chat::MessageChanged>(&event->what);
        changed != nullptr && changed->change == chat::MessageChange::retract) {
      forget_text(changed->message);
    }
    bytes_ += size_bytes(*event);
    events_.push_back(std::move(event));
  }
  end_ = applied;
  while (!events_.empty() && (events_.size() > max_events_ || bytes_ > max_bytes_)) {
    // All events of one position go together.
    floor_ = events_.front()->position;
    while (!events_.empty() && events_.front()->position == floor_) {
      bytes_ -= size_bytes(*events_.front());
      events_.pop_front();
    }
  }
}

void EventRing::skip_to(base::Position position) {
  base::ensure(position >= end_, "the ring never goes back");
  events_.clear();
  bytes_ = 0;
  floor_ = position;
  end_ = position;
}

std::vector<chat::SharedEvent> EventRing::after(base::Position after) const {
  base::ensure(after >= floor_, "the ring has everything that it is asked for");
  const auto first =
      std::ranges::upper_bound(events_, after, {}, [](const auto& event) { return event->position; });
  return {first, events_.end()};
}

}  // namespace parley::node
