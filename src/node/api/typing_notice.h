// TypingNotice reports that an account is typing. It travels from the service to the watches of all nodes
// without passing through the log or the core loop, and any step may drop it.
#pragma once

#include <cstddef>
#include <vector>

#include "chat/model/types.h"

namespace parley::node {

inline constexpr std::size_t kMaxTypingRecipients = 1'000;

struct TypingNotice {
  chat::ConversationId conversation;
  chat::MessageId thread;  // None outside a thread.
  chat::AccountId account;
  // The other members of the conversation. If there are more than kMaxTypingRecipients, only members who are
  // online are listed, up to that number. The node that received the call looks them up, so that the other
  // nodes do not have to query their state.
  std::vector<chat::AccountId> recipients;
  bool operator==(const TypingNotice&) const = default;
};

}  // namespace parley::node
