// Counts the unread messages of direct conversations. direct_unread_counts.cc also implements
// Reader::unread_counts(), which lists these counts. Private to src/chat, and used on a Reader's thread.
#pragma once

#include <cstdint>

#include "chat/tables/store.h"

namespace parley::chat {

// Returns how many messages `caller` has received in a direct conversation and has not marked as read.
// `member` is the row that lists that conversation for `caller`.
[[nodiscard]] std::uint32_t count_direct_unread(Store& store, AccountId caller,
                                                const DirectConversationRow& member);

}  // namespace parley::chat
