#include "tests/soak/support/chat_model.h"

#include <algorithm>

namespace parley::testing {

ChatModel::Message* ChatModel::find(std::uint64_t id) {
  const auto found =
      std::ranges::lower_bound(messages_, id, {}, [](const Message& message) { return message.seen.id; });
  return found != messages_.end() && found->seen.id == id ? &*found : nullptr;
}

void ChatModel::send(PersonNumber sender, const Sent& message, std::uint64_t position) {
  conversations_[std::minmax(sender, message.recipient)].push_back(messages_.size());
  messages_.push_back(
      {.seen = {.id = position, .text = message.text}, .sender = sender, .recipient = message.recipient});
  ++unread_[message.recipient];
}

std::vector<std::uint64_t> ChatModel::mark_read(PersonNumber reader, const std::vector<std::uint64_t>& ids) {
  std::vector<std::uint64_t> done;
  for (const std::uint64_t id : ids) {
    Message* const message = find(id);
    if (message != nullptr && message->recipient == reader && !message->is_hidden_from_recipient) {
      unread_[reader] -= message->seen.is_read ? 0 : 1;
      message->seen.is_read = true;
      done.push_back(id);
    }
  }
  return done;
}

std::vector<std::uint64_t> ChatModel::remove(PersonNumber person, const std::vector<std::uint64_t>& ids) {
  std::vector<std::uint64_t> done;
  for (const std::uint64_t id : ids) {
    Message* const message = find(id);
    if (message == nullptr || !message->is_seen_by(person)) {
      continue;
    }
    done.push_back(id);
    if (person == message->recipient) {
      unread_[person] -= message->seen.is_read ? 0 : 1;
      message->is_hidden_from_recipient = true;
    } else {
      message->is_hidden_from_sender = true;
    }
  }
  return done;
}

std::vector<SeenMessage> ChatModel::newest(PersonNumber person, PersonNumber peer,
                                           std::size_t at_most) const {
  std::vector<SeenMessage> seen;
  const auto conversation = conversations_.find(std::minmax(person, peer));
  if (conversation == conversations_.end()) {
    return seen;
  }
  const auto& places = conversation->second;
  for (auto place = places.rbegin(); place != places.rend() && seen.size() < at_most; ++place) {
    if (messages_[*place].is_seen_by(person)) {
      seen.push_back(messages_[*place].seen);
    }
  }
  return seen;
}

std::uint64_t ChatModel::unread(PersonNumber person) const {
  const auto count = unread_.find(person);
  return count == unread_.end() ? 0 : count->second;
}

Inboxes ChatModel::inboxes() const {
  Inboxes inboxes;
  for (const Message& message : messages_) {
    auto& inbox = inboxes[message.recipient];
    if (!message.is_hidden_from_recipient) {
      inbox.push_back(message.seen);
    }
  }
  return inboxes;
}

}  // namespace parley::testing
