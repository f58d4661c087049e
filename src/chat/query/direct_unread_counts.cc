#include "chat/query/direct_unread_counts.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/little_endian.h"
#include "chat/model/request_validation.h"
#include "chat/query/reader_state.h"

namespace parley::chat {

std::uint32_t count_direct_unread(Store& store, AccountId caller, const DirectConversationRow& member) {
  std::int64_t count = 0;
  for (const Lane lane :
       select_lanes(store, member.conversation, received_lanes(pair_of(caller, member.peer), caller, true))) {
    count += store.messages.count(member.conversation, lane);
  }
  return static_cast<std::uint32_t>(std::min<std::int64_t>(count, std::numeric_limits<std::uint32_t>::max()));
}

base::Result<UnreadPage> Reader::unread_counts(AccountId caller, const PageRequest& page) {
  return state_->query([&]() -> base::Result<UnreadPage> {
    Store& store = state_->store;
    const auto page_size = check_page_size(page.page_size);
    if (!page_size) {
      return std::unexpected(page_size.error());
    }
    std::string query = "unread";
    base::append_le(query, caller.value());
    const PageScope scope = state_->scope(std::move(query));
    const auto last = decode_id_page_token(scope, page.page_token);
    if (!last) {
      return std::unexpected(bad_page_token());
    }
    AccountId after(*last);
    UnreadPage counts;
    bool full = false;
    for (const DirectConversationRow& member :
         store.conversations.of_account(caller, {}, kNoRowLimit)) {  // Ordered by the other account's id.
      const std::uint32_t unread = count_direct_unread(store, caller, member);
      counts.total += unread;
      if (unread == 0 || member.peer <= after || full) {
        continue;
      }
      if (counts.page.items.size() == static_cast<std::size_t>(*page_size)) {
        counts.page.next_page_token = make_id_page_token(scope, after.value());
        full = true;
        continue;
      }
      const auto peer = store.accounts.find(member.peer);
      counts.page.items.push_back({.conversation = member.conversation,
                                   .peer_name = peer ? peer->name : std::string(),
                                   .unread_count = unread});
      after = member.peer;
    }
    return counts;
  });
}

}  // namespace parley::chat
