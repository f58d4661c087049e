// Reader's queries for a page of messages and for a single message.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/little_endian.h"
#include "chat/model/account_names.h"
#include "chat/model/request_validation.h"
#include "chat/query/lane_merge.h"
#include "chat/query/message_selection.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

// Returns the member's read position in `thread`. If `thread` is none, returns the member's read position in
// the room instead. A member who does not follow `thread` has no position there, and the result is none.
MessageId read_position(Store& store, const RoomMembership& membership, MessageId thread) {
  if (thread.is_none()) {
    return membership.read_up_to;
  }
  const auto follower = store.threads.find_follower(thread, membership.account);
  return follower && follower->is_current_for(membership.joined_at) ? follower->read_up_to : MessageId();
}

std::string page_scope_text(Store& store, AccountId caller, const MessageQuery& query) {
  std::string text = "messages";
  base::append_le(text, caller.value());
  base::append_le(text, query.conversation.value());
  text.push_back(query.unread_only ? '1' : '0');
  text.push_back(query.newest_first ? '1' : '0');
  // A page token is valid only for the same conversation partner (`peer`). Identify that account by its id
  // rather than its name, because a deleted account's name can be registered again.
  const auto peer = query.peer.empty() ? std::nullopt : store.accounts.find_alive(fold_name(query.peer));
  base::append_le(text, peer ? peer->id.value() : 0);
  if (!query.thread.is_none()) {
    base::append_le(text, query.thread.value());
  }
  return text + (query.pinned_only ? "pinned" : "") + (query.hide_thread_replies ? "without threads" : "") +
         (query.only_thread_replies ? "only threads" : "");
}

// Returns the id after which the first page starts, in the order of the list.
MessageId first_page_start(const MessageSelection& selection, const MessageQuery& query) {
  const bool is_inbox = query.peer.empty() && query.conversation.is_none() && query.thread.is_none();
  if (query.start_at_unix_ms && !is_inbox) {
    const MessageId last_earlier = selection.last_sent_before(*query.start_at_unix_ms);
    return query.newest_first ? last_earlier.next() : last_earlier;
  }
  return query.newest_first && query.beyond.is_none() ? kMaxMessageId : query.beyond;
}

}  // namespace

template <class Take>
base::Result<MessagePage> Reader::State::list_messages(AccountId caller, const MessageQuery& request,
                                                       Take take) {
  return query([&]() -> base::Result<MessagePage> {
    if (!request.peer.empty() && !request.conversation.is_none()) {
      return std::unexpected(both_peer_and_conversation());
    }
    const auto page_size = check_page_size(request.page.page_size);
    if (!page_size) {
      return std::unexpected(page_size.error());
    }
    const PageScope page_scope = scope(page_scope_text(store, caller, request));
    const auto last = decode_id_page_token(page_scope, request.page.page_token);
    if (!last) {
      return std::unexpected(bad_page_token());
    }
    const auto selection = MessageSelection::of(store, caller, request);
    if (!selection) {
      return std::unexpected(selection.error());
    }
    const auto size = static_cast<std::size_t>(*page_size);
    const MessageId from = *last != 0 ? MessageId(*last) : first_page_start(*selection, request);
    LaneMerge merge = selection->merge(request.newest_first, from, size + 1);
    MessageId last_taken;
    std::size_t size_bytes = 0;
    for (std::size_t count = 0; count < size && size_bytes < base::kMaxPageBytes && !merge.empty(); ++count) {
      last_taken = merge.take();
      size_bytes += take(last_taken);
    }
    MessagePage page;
    if (!merge.empty()) {
      page.next_page_token = make_id_page_token(page_scope, last_taken.value());
    }
    if (request.include_joins) {
      const MessageId end_of_history = request.newest_first ? MessageId() : kMaxMessageId;
      const MessageId to = merge.empty() ? end_of_history : last_taken;
      page.joins = selection->joins_between(std::min(from, to), std::max(from, to));
    }
    return page;
  });
}

base::Result<MessagePage> Reader::messages(AccountId caller, const MessageQuery& query) {
  Store& store = state_->store;
  std::vector<Message> items;
  auto page = state_->list_messages(caller, query, [&](MessageId id) {
    return items.emplace_back(to_message(store, store.messages.find_listed(id), caller)).size_bytes();
  });
  if (page) {
    page->items = std::move(items);
  }
  return page;
}

base::Result<MessagePage> Reader::write_messages(AccountId caller, const MessageQuery& query,
                                                 MessagePageWriter& writer) {
  using enum EncodedMessageCache::OnMiss;
  // Add only the messages of a first page to the cache. Otherwise a client that pages through a long history
  // would evict the newest messages of all conversations.
  const auto on_miss = query.page.page_token.empty() ? add : bypass;
  return state_->list_messages(caller, query, [&](MessageId id) {
    return state_->encoded_messages.write(state_->store, id, caller, on_miss, writer);
  });
}

base::Result<ConversationId> Reader::conversation_of(AccountId caller, MessageId id) {
  return state_->query([&]() -> base::Result<ConversationId> {
    const auto location = state_->store.messages.location(id);
    if (!location || !can_see(state_->store, caller, *location)) {
      return std::unexpected(error_of(Verdict::no_such_message));
    }
    return location->conversation;
  });
}

base::Result<MessageWithHistory> Reader::message(AccountId caller, MessageId id, bool preview) {
  return state_->query([&]() -> base::Result<MessageWithHistory> {
    Store& store = state_->store;
    const auto row = store.messages.find(id);
    if (!row || !(can_see(store, caller, row->location) ||
                  (preview && allows_preview(store, row->location.conversation, caller)))) {
      return std::unexpected(error_of(Verdict::no_such_message));
    }
    MessageWithHistory result{to_message(store, *row, caller), store.details.earlier_texts(id)};
    const MessageId thread = is_thread_only(row->location.lane) ? store.threads.thread_of(id) : MessageId();
    for (const RoomMembership& membership :
         store.rooms.memberships_in(row->location.conversation, {}, kNoRowLimit)) {
      // A member who joined after the message was sent does not count: their read position started beyond it.
      const bool has_read = membership.joined_at.value() < id.value() && membership.account != row->sender &&
                            read_position(store, membership, thread) >= id;
      if (has_read && ++result.read_by_count <= base::kMaxNamesShown) {
        result.read_by.push_back(store.name_of(membership.account));
      }
    }
    return result;
  });
}

}  // namespace parley::chat
