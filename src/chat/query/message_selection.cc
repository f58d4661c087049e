#include "chat/query/message_selection.h"

#include <algorithm>
#include <utility>

#include "chat/model/account_names.h"
#include "chat/model/errors.h"
#include "chat/tables/visibility_and_views.h"

namespace parley::chat {
namespace {

ThreadReplies thread_replies_of(const MessageQuery& query) {
  if (query.only_thread_replies) {
    return ThreadReplies::only;
  }
  return query.hide_thread_replies ? ThreadReplies::hidden : ThreadReplies::included;
}

// Returns a message that shows which conversation the thread belongs to. That is the first message, or else a
// reply, because the first message may have been erased, for example after both accounts of a direct
// conversation deleted it.
std::optional<MessageLocation> locate_thread(Store& store, MessageId thread) {
  return store.messages.location(thread).or_else([&] {
    const auto newest = store.threads.replies(thread, kMaxMessageId, true, 1);
    return newest.empty() ? std::nullopt : store.messages.location(newest.front());
  });
}

}  // namespace

base::Result<MessageSelection> MessageSelection::of(Store& store, AccountId caller,
                                                    const MessageQuery& query) {
  MessageSelection selection(store, caller);
  if (auto selected = query.thread.is_none() ? selection.select(query) : selection.select_thread(query);
      !selected) {
    return std::unexpected(std::move(selected.error()));
  }
  return selection;
}

base::Result<void> MessageSelection::select(const MessageQuery& query) {
  Store& store = *store_;
  const ThreadReplies replies = thread_replies_of(query);
  const auto select_received = [&](const DirectConversationRow& row) {
    std::vector<Lane> received = received_lanes(pair_of(caller_, row.peer), caller_, query.unread_only);
    lanes_.push_back({row.conversation, select_lanes(store, row.conversation, std::move(received), replies)});
  };
  if (query.peer.empty() && query.conversation.is_none()) {
    std::ranges::for_each(store.conversations.of_account(caller_, {}, kNoRowLimit), select_received);
    return {};
  }
  std::optional<ConversationId> conversation;
  std::optional<AccountPair> pair;
  if (!query.conversation.is_none()) {
    conversation = query.conversation;
    pair = store.conversations.members(query.conversation);
    if (!pair || !pair->has(caller_)) {
      return select_room(query);
    }
  } else {
    const auto peer = store.accounts.find_alive(fold_name(query.peer));
    if (!peer) {
      return std::unexpected(account_not_found("peer"));
    }
    pair = pair_of(caller_, peer->id);
    conversation = store.conversations.find(*pair);
  }
  if (!conversation) {
    return {};
  }
  const DirectConversationRow row{pair->peer_of(caller_), *conversation};
  if (query.pinned_only) {
    select_pinned(row.conversation);
  } else if (query.unread_only) {
    select_received(row);
  } else {
    lanes_.push_back({row.conversation, visible_lanes(store, caller_, row, replies)});
  }
  return {};
}

base::Result<void> MessageSelection::select_room(const MessageQuery& query) {
  const auto membership = require_membership(*store_, query.conversation, caller_);
  if (!membership && !(query.preview && allows_preview(*store_, query.conversation, caller_))) {
    return std::unexpected(membership.error() == Verdict::no_such_room ? conversation_not_found()
                                                                       : error_of(membership.error()));
  }
  room_ = query.conversation;
  only_above_ = membership ? membership->visible_after : MessageId();
  if (query.pinned_only) {
    select_pinned(room_);
    return {};
  }
  if (query.unread_only) {
    only_above_ = membership ? membership->read_up_to : kMaxMessageId;
  }
  lanes_.push_back(
      {room_, query.only_thread_replies ? std::vector{kThreadLane} : room_lanes(query.hide_thread_replies)});
  return {};
}

// Selects the replies in a thread. The thread's first message need not be visible to the caller. In a room
// that hides its past, a member who joined after the thread began can therefore still list the replies that
// were sent after the join.
base::Result<void> MessageSelection::select_thread(const MessageQuery& query) {
  thread_ = store_->threads.first_message_for(query.thread);
  const auto place = locate_thread(*store_, thread_);
  const ConversationId conversation = place ? place->conversation : ConversationId();
  const bool may_read = is_in_conversation(*store_, caller_, conversation) ||
                        (query.preview && allows_preview(*store_, conversation, caller_));
  if (!place || !may_read || (!query.conversation.is_none() && query.conversation != conversation)) {
    return std::unexpected(error_of(Verdict::no_such_message));
  }
  if (is_room_lane(place->lane)) {
    room_ = conversation;
    only_above_ = store_->rooms.find_membership(room_, caller_).value_or(RoomMembership{}).visible_after;
  }
  return {};
}

void MessageSelection::select_pinned(ConversationId conversation) {
  pinned_ = store_->details.pinned_in(conversation);
  std::erase_if(pinned_, [this](MessageId id) { return !is_visible(id); });
}

bool MessageSelection::is_visible(MessageId id) const {
  if (!room_.is_none()) {
    return id > only_above_;
  }
  const auto location = store_->messages.location(id);
  return location && can_see(*store_, caller_, *location);
}

LaneMerge MessageSelection::merge(bool newest_first, MessageId from, std::size_t limit) const {
  LaneMerge merged(store_->messages, newest_first, from);
  for (const Lanes& selected : lanes_) {
    merged.add(selected.conversation, selected.lanes, only_above_);
  }
  for (const MessageId id : pinned_) {
    merged.add(id);
  }
  if (!thread_.is_none()) {
    add_replies(merged, newest_first, newest_first ? from : std::max(from, only_above_), limit);
  }
  return merged;
}

// Adds up to `limit` visible replies of the thread to `replies`. In a direct conversation, skips the replies
// that the caller has deleted from its own view.
void MessageSelection::add_replies(LaneMerge& replies, bool newest_first, MessageId from,
                                   std::size_t limit) const {
  for (std::size_t found = 0; found < limit && from >= only_above_;) {
    const auto ids = store_->threads.replies(thread_, from, newest_first, limit - found);
    if (ids.empty()) {
      return;
    }
    for (const MessageId id : ids) {
      if (is_visible(id)) {
        replies.add(id);
        ++found;
      }
    }
    from = ids.back();
  }
}

MessageId MessageSelection::last_sent_before(std::int64_t unix_ms) const {
  // Invariant: the selected messages up to `low` were sent before `unix_ms`, and those after `high` were not.
  std::uint64_t low = 0;
  std::uint64_t high = store_->state_row.applied.value();
  while (low < high) {
    const std::uint64_t middle = low + (high - low) / 2;
    const LaneMerge following = merge(false, MessageId(middle), 1);
    const auto next = following.empty() ? std::nullopt : store_->messages.find(following.peek());
    if (next && next->sent_at_unix_ms < unix_ms) {
      low = next->location.id.value();
    } else {
      high = middle;
    }
  }
  return MessageId(low);
}

std::vector<JoinNotice> MessageSelection::joins_between(MessageId after, MessageId before) const {
  if (room_.is_none() || lanes_.empty()) {
    return {};
  }
  // In a room that hides its past, `only_above_` can be the position at which the caller joined. Subtract 1
  // so that the notice of that join is included.
  const std::uint64_t hidden_up_to = std::max<std::uint64_t>(only_above_.value(), 1) - 1;
  return store_->joins.notices_between(room_, Position(std::max(after.value(), hidden_up_to)),
                                       Position(before.value()), kMaxJoinsPerPage);
}

}  // namespace parley::chat
