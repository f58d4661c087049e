// Reader's queries for a page of messages and for a single message.
#include <utility>

#include "base/limits.h"
#include "base/little_endian.h"
#include "chat/model/account_names.h"
#include "chat/model/request_validation.h"
#include "chat/query/lane_merge.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

void add_pinned(LaneMerge& merge, Store& store, AccountId caller, ConversationId conversation) {
  for (const MessageId id : store.details.pinned_in(conversation)) {
    if (const auto place = store.messages.location(id); place && can_see(store, caller, *place)) {
      merge.add(id);
    }
  }
}

base::Result<void> add_room(LaneMerge& merge, Store& store, AccountId caller, const MessageQuery& query) {
  const auto membership = require_membership(store, query.conversation, caller);
  if (!membership) {
    return std::unexpected(membership.error() == Verdict::no_such_room ? conversation_not_found()
                                                                       : error_of(membership.error()));
  }
  if (query.pinned_only) {
    add_pinned(merge, store, caller, membership->room);
  } else {
    merge.add(membership->room, {kRoomLane},
              query.unread_only ? membership->read_up_to : membership->visible_after);
  }
  return {};
}

// Adds to `merge` the lanes that `query` selects. Fails if the peer does not exist or if the caller is not a
// member of the conversation.
base::Result<void> add_lanes(LaneMerge& merge, Store& store, AccountId caller, const MessageQuery& query) {
  if (query.peer.empty() && query.conversation.is_none()) {
    for (const DirectConversationRow& member : store.conversations.of_account(caller, {}, kNoRowLimit)) {
      merge.add(member.conversation, received_lanes(pair_of(caller, member.peer), caller, query.unread_only));
    }
    return {};
  }
  std::optional<ConversationId> conversation;
  std::optional<AccountPair> pair;
  if (!query.conversation.is_none()) {
    conversation = query.conversation;
    pair = store.conversations.members(query.conversation);
    if (!pair || !pair->has(caller)) {
      return add_room(merge, store, caller, query);
    }
  } else {
    const auto peer = store.accounts.find_alive(fold_name(query.peer));
    if (!peer) {
      return std::unexpected(account_not_found("peer"));
    }
    pair = pair_of(caller, peer->id);
    conversation = store.conversations.find(*pair);
  }
  if (conversation && query.pinned_only) {
    add_pinned(merge, store, caller, *conversation);
  } else if (conversation) {
    merge.add(*conversation,
              query.unread_only ? received_lanes(*pair, caller, true) : visible_lanes(store, caller, *pair));
  }
  return {};
}

std::string page_scope_text(Store& store, AccountId caller, const MessageQuery& query) {
  std::string text = "messages";
  base::append_le(text, caller.value());
  base::append_le(text, query.conversation.value());
  text.push_back(query.unread_only ? '1' : '0');
  text.push_back(query.newest_first ? '1' : '0');
  // Use the peer's id rather than its name, because a deleted account's name can be registered again.
  const auto peer = store.accounts.find_alive(fold_name(query.peer));
  base::append_le(text, peer ? peer->id.value() : 0);
  return text + (query.pinned_only ? "pinned" : "");
}

Page<Message> take_page(Store& store, LaneMerge& merge, AccountId caller, std::size_t page_size,
                        const PageScope& scope) {
  Page<Message> page;
  std::size_t size_bytes = 0;
  while (!merge.empty()) {
    const bool full = page.items.size() == page_size || size_bytes >= base::kMaxPageBytes;
    if (full) {
      page.next_page_token = make_id_page_token(scope, page.items.back().id.value());
      return page;
    }
    auto row = store.messages.find(merge.take());
    if (!row) {
      throw_damaged("an index entry refers to a missing message");
    }
    page.items.push_back(to_message(store, *std::move(row), caller));
    size_bytes += page.items.back().size_bytes();
  }
  return page;
}

}  // namespace

base::Result<Page<Message>> Reader::messages(AccountId caller, const MessageQuery& query) {
  return state_->query([&]() -> base::Result<Page<Message>> {
    Store& store = state_->store;
    if (!query.peer.empty() && !query.conversation.is_none()) {
      return std::unexpected(both_peer_and_conversation());
    }
    const auto page_size = check_page_size(query.page.page_size);
    if (!page_size) {
      return std::unexpected(page_size.error());
    }
    const PageScope scope = state_->scope(page_scope_text(store, caller, query));
    const auto last = decode_id_page_token(scope, query.page.page_token);
    if (!last) {
      return std::unexpected(bad_page_token());
    }
    const MessageId from = *last != 0 ? MessageId(*last) : query.beyond;
    LaneMerge merge(store.messages, query.newest_first,
                    query.newest_first && from.is_none() ? kMaxMessageId : from);
    if (auto added = add_lanes(merge, store, caller, query); !added) {
      return std::unexpected(std::move(added.error()));
    }
    return take_page(store, merge, caller, static_cast<std::size_t>(*page_size), scope);
  });
}

base::Result<MessageWithHistory> Reader::message(AccountId caller, MessageId id) {
  return state_->query([&]() -> base::Result<MessageWithHistory> {
    Store& store = state_->store;
    const auto row = store.messages.find(id);
    if (!row || !can_see(store, caller, row->location)) {
      return std::unexpected(error_of(Verdict::no_such_message));
    }
    MessageWithHistory result{to_message(store, *row, caller), store.details.earlier_texts(id)};
    for (const RoomMembership& membership :
         store.rooms.memberships_in(row->location.conversation, {}, kNoRowLimit)) {
      // A member who joined after the message was sent does not count: their read position started beyond it.
      const bool has_read = membership.joined_at.value() < id.value() && membership.read_up_to >= id &&
                            membership.account != row->sender;
      if (has_read && ++result.read_by_count <= base::kMaxNamesShown) {
        result.read_by.push_back(store.name_of(membership.account));
      }
    }
    return result;
  });
}

}  // namespace parley::chat
