#include "tests/delivery/model_chat.h"

#include <algorithm>

namespace parley::delivery::testing {
namespace {

// Adds `notice` for the subscriptions of `account`. If the account already has a notice about the same
// subject, merges `notice` into that earlier notice instead.
void add_push_notice(std::vector<chat::AddressedNotice>& notices, chat::AccountId account,
                     const chat::Notice& notice) {
  const auto earlier = std::ranges::find_if(notices, [&](const chat::AddressedNotice& addressed) {
    return addressed.account == account && chat::have_same_subject(addressed.notice, notice);
  });
  if (earlier == notices.end()) {
    notices.push_back({.account = account, .notice = notice});
  } else {
    earlier->notice = chat::merged(earlier->notice, notice);
  }
}

}  // namespace

chat::ReceiverId ModelChat::add_receiver(chat::ReceiverKind kind, chat::AccountId account,
                                         const std::string& origin) {
  append_other_entry();
  const chat::ReceiverId id(applied_.value());
  receivers_[id] = {id, applied_, kind, account, origin.empty() ? std::to_string(id.value()) : origin};
  receivers_version_ = applied_;
  return id;
}

void ModelChat::change_receiver(chat::ReceiverId id) {
  append_other_entry();
  receivers_.at(id).version = applied_;
  receivers_version_ = applied_;
}

void ModelChat::remove_receiver(chat::ReceiverId id) {
  append_other_entry();
  receivers_.erase(id);
  receivers_version_ = applied_;
}

base::Position ModelChat::send(ModelMessage message) {
  append_other_entry();
  messages_.emplace(applied_, std::move(message));
  return applied_;
}

void ModelChat::read(chat::AccountId account, chat::ConversationId conversation) {
  read_up_to_[{account, conversation}] = applied_;
}

bool ModelChat::has_read(chat::AccountId account, chat::ConversationId conversation,
                         base::Position message) const {
  const auto found = read_up_to_.find({account, conversation});
  return found != read_up_to_.end() && message <= found->second;
}

chat::ScanResult ModelChat::scan(const chat::ScanRequest& request) const {
  chat::ScanResult result{
      .after = request.after,
      .through = std::max(request.after, std::min(request.until.value_or(applied_), applied_)),
      .applied = applied_,
      .receivers_version = receivers_version_};
  if (request.known_receivers_version != receivers_version_) {
    result.receivers = std::vector<chat::Receiver>();
    for (const auto& [id, receiver] : receivers_) {
      result.receivers->push_back(receiver);
    }
  }
  if (receivers_.empty()) {
    return result;
  }
  const auto first = messages_.upper_bound(request.after);
  for (auto next = first; next != messages_.end() && next->first <= result.through; ++next) {
    const auto& [position, message] = *next;
    if (result.message_count == request.limits.max_messages ||
        message.sent_at_unix_ms - first->second.sent_at_unix_ms > request.limits.max_time_span_ms) {
      result.through = base::Position(position.value() - 1);
      break;
    }
    ++result.message_count;
    const chat::Notice notice{.conversation = message.conversation,
                              .topic = message.topic,
                              .first = position,
                              .last = position,
                              .first_unix_ms = message.sent_at_unix_ms,
                              .last_unix_ms = message.sent_at_unix_ms,
                              .newest = {chat::MessageId(position.value())}};
    for (const chat::AccountId account : message.accounts) {
      bool has_subscription = false;
      for (const auto& [id, receiver] : receivers_) {
        if (receiver.account == account && receiver.kind == chat::ReceiverKind::hook) {
          result.notices.push_back({.hook = id, .notice = notice});
        } else if (receiver.account == account) {
          has_subscription = true;
        }
      }
      if (has_subscription) {
        add_push_notice(result.notices, account, notice);
      }
    }
  }
  return result;
}

}  // namespace parley::delivery::testing
