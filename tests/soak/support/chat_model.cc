#include "tests/soak/support/chat_model.h"

#include <algorithm>

namespace parley::testing {

ChatModel::Message* ChatModel::find(std::uint64_t id) {
  const auto found =
      std::ranges::lower_bound(messages_, id, {}, [](const Message& message) { return message.seen.id; });
  return found != messages_.end() && found->seen.id == id ? &*found : nullptr;
}

void ChatModel::send(UserNumber sender, const Sent& message, std::uint64_t position) {
  conversations_[std::minmax(sender, message.recipient)].push_back(messages_.size());
  messages_.push_back(
      {.seen = {.id = position, .number = message.number}, .sender = sender, .recipient = message.recipient});
  ++unread_[message.recipient];
}

std::vector<std::uint64_t> ChatModel::mark_read(UserNumber reader, const std::vector<std::uint64_t>& ids) {
  std::vector<std::uint64_t> applied_ids;
  for (const std::uint64_t id : ids) {
    Message* const message = find(id);
    if (message != nullptr && message->recipient == reader && !message->is_hidden_from_recipient) {
      unread_[reader] -= message->seen.is_read ? 0 : 1;
      message->seen.is_read = true;
      applied_ids.push_back(id);
    }
  }
  return applied_ids;
}

std::vector<std::uint64_t> ChatModel::remove(UserNumber user, const std::vector<std::uint64_t>& ids) {
  std::vector<std::uint64_t> applied_ids;
  for (const std::uint64_t id : ids) {
    Message* const message = find(id);
    if (message == nullptr || !message->is_visible_to(user)) {
      continue;
    }
    applied_ids.push_back(id);
    if (user == message->recipient) {
      unread_[user] -= message->seen.is_read ? 0 : 1;
      message->is_hidden_from_recipient = true;
    } else {
      message->is_hidden_from_sender = true;
    }
  }
  return applied_ids;
}

std::vector<SeenMessage> ChatModel::newest(UserNumber user, UserNumber peer, std::size_t limit) const {
  std::vector<SeenMessage> seen;
  const auto conversation = conversations_.find(std::minmax(user, peer));
  if (conversation == conversations_.end()) {
    return seen;
  }
  const auto& indexes = conversation->second;
  for (auto entry = indexes.rbegin(); entry != indexes.rend() && seen.size() < limit; ++entry) {
    if (messages_[*entry].is_visible_to(user)) {
      seen.push_back(messages_[*entry].seen);
    }
  }
  return seen;
}

std::uint64_t ChatModel::unread(UserNumber user) const {
  const auto count = unread_.find(user);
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
