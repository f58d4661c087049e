// Reader's queries for the caller's activity items, threads, saved messages and preferences.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/limits.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

// Returns the number by which a row is sorted in its list, and which page tokens use as their cursor. For an
// activity item, the number combines `order` and `is_thread`.
std::uint64_t list_key(const ActivityRow& row) { return 2 * row.order.value() + (row.is_thread ? 1U : 0U); }
std::uint64_t list_key(const SavedRow& row) { return row.saved_at.value(); }

std::size_t listed_bytes(const Message& message) { return message.size_bytes(); }
std::size_t listed_bytes(const ActivityItem& item) { return item.message.size_bytes(); }

// Returns one page of a list in descending order of keys. `fetch(key, limit)` must return the rows whose
// list_key() is below `key`. `to_item(row)` must return nullopt for a row that the viewing account cannot
// see.
template <class Item>
base::Result<Page<Item>> page_of_visible(const PageScope& scope, const PageRequest& request, auto fetch,
                                         auto to_item) {
  const auto page_size = check_page_size(request.page_size);
  const auto last = decode_id_page_token(scope, request.page_token);
  if (!page_size || !last) {
    return std::unexpected(page_size ? bad_page_token() : page_size.error());
  }
  const auto limit = static_cast<std::size_t>(*page_size) + 1;
  Page<Item> page;
  std::size_t size_bytes = 0;
  std::uint64_t key = *last == 0 ? kMaxMessageId.value() : *last;
  while (true) {
    const auto rows = fetch(key, limit);
    for (const auto& row : rows) {
      if (std::optional<Item> item = to_item(row)) {
        if (std::ssize(page.items) == *page_size || size_bytes >= base::kMaxPageBytes) {
          page.next_page_token = make_id_page_token(scope, key);
          return page;
        }
        size_bytes += listed_bytes(page.items.emplace_back(*std::move(item)));
      }
      key = list_key(row);
    }
    if (rows.size() < limit) {
      return page;
    }
  }
}

std::optional<Message> visible_message(Store& store, AccountId caller, MessageId id) {
  auto row = store.messages.find(id);
  if (!row || !can_see(store, caller, row->location)) {
    return std::nullopt;
  }
  return to_message(store, *std::move(row), caller);
}

// Returns a placeholder for the first message of a thread. A member needs the placeholder if the thread began
// before the member joined, and the room hides earlier messages from new members. The placeholder's time and
// summary come only from the replies that the member can see. Returns nullopt if there are no such replies.
std::optional<Message> first_message_placeholder(Store& store, const RoomMembership& member,
                                                 MessageId thread) {
  const auto replies =
      store.threads.replies_after(thread, member.visible_after, kRepliesSearchedForParticipants);
  if (replies.empty()) {
    return std::nullopt;
  }
  const ThreadRow whole = store.threads.find(thread);
  std::int64_t count = std::ssize(replies);
  if (replies.size() == kRepliesSearchedForParticipants) {
    // The member may see more replies than were fetched, so estimate the count. The first visible reply has
    // `number` - 1 replies before it, and these are subtracted from the thread's total. The estimate is too
    // low if some of those earlier replies were erased, because erasure lowers the total but does not
    // renumber the replies.
    count = std::max(count, std::int64_t{whole.reply_count} - replies.front().number + 1);
  }
  ThreadSummary summary{static_cast<std::uint32_t>(count), first_senders_of(replies),
                        quote_of(store, whole.last_reply)};
  return Message{.id = thread,
                 .conversation = member.room,
                 .recipient_name = store.rooms.find(member.room)->name,
                 .sent_at_unix_ms = quote_of(store, replies.front().message).sent_at_unix_ms,
                 .details = SharedDetails(MessageDetails{.thread = std::move(summary)})};
}

std::optional<Message> visible_first_message(Store& store, AccountId caller, MessageId thread) {
  return visible_message(store, caller, thread).or_else([&] {
    const auto location = store.messages.location(thread);
    const auto membership =
        location ? store.rooms.find_membership(location->conversation, caller) : std::nullopt;
    return membership ? first_message_placeholder(store, *membership, thread) : std::nullopt;
  });
}

// Converts a row to the item that the Activity list shows. Returns nullopt if the account has left the room
// since it got the item, if the message is erased, or if the item is for a mention or quote in a retracted
// message. A later Sweep deletes such items.
std::optional<ActivityItem> to_activity_item(Store& store, const ActivityRow& row) {
  const auto membership = store.rooms.find_membership(row.room, row.account);
  if (!membership || membership->joined_at != row.joined_at) {
    return std::nullopt;
  }
  auto message = row.message > membership->visible_after
                     ? store.messages.find(row.message).transform([&](MessageRow found) {
                         return to_message(store, std::move(found), row.account);
                       })
                     : first_message_placeholder(store, *membership, row.message);
  if (!message) {
    return std::nullopt;
  }
  ActivityItem item{row.kind, *std::move(message), row.is_unread, row.order};
  if (!row.is_thread && item.message.details && item.message.details->is_retracted) {
    return std::nullopt;
  }
  if (const auto follower =
          row.is_thread ? store.threads.find_follower(row.message, row.account) : std::nullopt) {
    item.unread_replies = static_cast<std::uint32_t>(
        store.threads
            .replies_from_others(row.message, row.account, follower->read_up_to, kMaxUnreadRepliesCounted)
            .size());
  }
  return item;
}

}  // namespace

base::Result<ActivityPage> Reader::activity(AccountId caller, bool unread_only, const PageRequest& page) {
  return state_->query([&]() -> base::Result<ActivityPage> {
    Store& store = state_->store;
    auto items = page_of_visible<ActivityItem>(
        state_->scope((unread_only ? "unread activity " : "activity ") + std::to_string(caller.value())),
        page,
        [&](std::uint64_t key, std::size_t limit) {
          return store.activity.before(caller, Position(key / 2), key % 2 == 1, unread_only, limit);
        },
        [&](const ActivityRow& row) { return to_activity_item(store, row); });
    if (!items) {
      return std::unexpected(std::move(items.error()));
    }
    return ActivityPage{*std::move(items), store.activity.count_unread(caller)};
  });
}

base::Result<ThreadView> Reader::thread(AccountId caller, MessageId id) {
  return state_->query([&]() -> base::Result<ThreadView> {
    Store& store = state_->store;
    auto first = visible_first_message(store, caller, store.threads.first_message_for(id));
    if (!first) {
      return std::unexpected(error_of(Verdict::no_such_message));
    }
    const auto membership = store.rooms.find_membership(first->conversation, caller);
    const auto follower = store.threads.find_follower(first->id, caller);
    const bool is_following = membership && follower && follower->is_current_for(membership->joined_at);
    return ThreadView{*std::move(first), is_following, is_following ? follower->read_up_to : MessageId()};
  });
}

base::Result<Page<Message>> Reader::saved_messages(AccountId caller, const PageRequest& page) {
  return state_->query([&]() -> base::Result<Page<Message>> {
    Store& store = state_->store;
    return page_of_visible<Message>(
        state_->scope("saved " + std::to_string(caller.value())), page,
        [&](std::uint64_t key, std::size_t limit) {
          return store.preferences.saved_before(caller, Position(key), limit);
        },
        [&](const SavedRow& row) { return visible_message(store, caller, row.message); });
  });
}

base::Result<Preferences> Reader::preferences(AccountId caller) {
  return state_->query([&]() -> base::Result<Preferences> {
    PreferenceTable& table = state_->store.preferences;
    return Preferences{table.quiet_hours(caller), table.of_account(caller), table.saved_ids(caller)};
  });
}

}  // namespace parley::chat
