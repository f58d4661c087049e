// Reader's queries for the delivery of pushes and of calls to hooks (docs/delivery.md).
#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "chat/query/delivery_rules.h"
#include "chat/query/delivery_scan.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

// Whether the message is going to be erased with its room or its author. Such a message must not leave the
// cluster in a push or a call to a hook, because Parley cannot erase a copy outside the cluster.
bool awaits_erasure(Store& store, const MessageFacts& message) {
  return store.erasures.is_deleted(message.location.conversation) ||
         store.erasures.are_messages_erased(message.sender);
}

// Finds out which of the messages in some notices are still worth a push to one account.
class PushCheck {
 public:
  PushCheck(Store& store, AccountId account) : store_(store), rules_(store), account_(account) {}

  void add(const Notice& notice) {
    std::uint32_t listed = 0;
    std::uint32_t unread = 0;
    bool has_read_any = false;
    for (const MessageId id : notice.newest) {
      if (!id.is_none()) {
        const auto message = find_facts(store_, id);
        const Status status = message ? examine(notice, *message) : Status::not_due;
        ++listed;
        unread += status == Status::unread ? 1U : 0U;
        has_read_any = has_read_any || status == Status::read;
      }
    }
    if (notice.count <= listed) {
      return;
    }
    // The notice stands for more messages than it lists by id: `notice.newest` holds only the newest ones.
    // The status of the listed messages decides what happens to the older ones:
    // - If all listed messages are unread, assume that the older ones are unread too.
    // - If all listed messages are `not_due`, examine the older ones, which may still be due. A message is
    //   `not_due` if, for example, it was deleted or the notification level has changed.
    // - Otherwise, do not count the older messages.
    if (unread == listed) {
      unlisted_count_ += notice.count - listed;
    } else if (unread == 0 && !has_read_any) {
      examine_oldest_messages(notice);
    }
  }

  // Returns the unread message that was sent or edited last, or none.
  [[nodiscard]] MessageId latest() const { return latest_; }
  [[nodiscard]] std::uint32_t count() const {
    return static_cast<std::uint32_t>(unread_.size()) + unlisted_count_;
  }

 private:
  enum class Status : std::uint8_t { not_due, read, unread };

  // Examines the messages at the start of the notice's range of positions. To keep the read snapshot short,
  // it reads at most kMaxMessagesRead messages, including those of other conversations in that range.
  void examine_oldest_messages(const Notice& notice) {
    constexpr std::size_t kMaxMessagesRead = 500;
    const auto sends =
        store_.delivery.sends(Position(notice.first.value() - 1), notice.last, kMaxMessagesRead);
    for (const MessageFacts& message : load_facts(store_, sends)) {
      if (message.topic() == notice.topic) {
        examine(notice, message);
      }
    }
  }

  // Returns the message's status, and records the message if it is unread.
  Status examine(const Notice& notice, const MessageFacts& message) {
    if (message.location.conversation != notice.conversation || awaits_erasure(store_, message)) {
      return Status::not_due;
    }
    const Status status = status_of(notice, message);
    if (status == Status::unread) {
      unread_.insert(message.location.id);
      if (const Position cause = notice.is_edit ? notice.last : message.position(); cause > latest_cause_) {
        latest_cause_ = cause;
        latest_ = message.location.id;
      }
    }
    return status;
  }

  Status status_of(const Notice& notice, const MessageFacts& message) {
    const auto read_if = [](bool is_read) { return is_read ? Status::read : Status::unread; };
    if (!message.is_in_room()) {
      return rules_.direct_message_notifies(message, account_)
                 ? read_if((message.location.lane & kLaneRead) != 0)
                 : Status::not_due;
    }
    const std::optional<DeliveryRules::Member>& member = rules_.find_member(notice.conversation, account_);
    if (!member) {
      return Status::not_due;
    }
    if (notice.is_edit) {
      return rules_.edit_notifies(message, *member, notice.first, notice.last)
                 ? read_if(rules_.has_read_edit(message, *member, notice.first))
                 : Status::not_due;
    }
    return rules_.room_message_notifies(message, *member) ? read_if(rules_.has_read(message, *member))
                                                          : Status::not_due;
  }

  Store& store_;
  DeliveryRules rules_;
  AccountId account_;
  // This is a set, because a message can be in two notices: one for its send, and one for an edit.
  std::set<MessageId> unread_;
  std::uint32_t unlisted_count_ = 0;
  MessageId latest_;
  Position latest_cause_;
};

// Counts the account's unread activity items, except for those in rooms with the level `nothing`.
std::uint32_t count_activity_for_badge(Store& store, AccountId account) {
  std::uint32_t unread = store.activity.count_unread(account);
  for (const ConversationPreference& preference : store.preferences.of_account(account)) {
    if (preference.level != NotificationLevel::nothing) {
      continue;
    }
    if (const auto membership = store.rooms.find_membership(preference.conversation, account)) {
      unread -= std::min(unread, store.activity.count_unread(membership_key(*membership)));
    }
  }
  return unread;
}

std::uint32_t app_badge_of(Store& store, AccountId account) {
  const auto direct_messages = static_cast<std::uint32_t>(
      store.delivery.count_unread_direct_messages(account, base::kMaxUnreadCounted));
  return std::max(count_activity_for_badge(store, account) + direct_messages, 1U);
}

}  // namespace

base::Result<ScanResult> Reader::scan(const ScanRequest& request) {
  return state_->query(
      [&]() -> base::Result<ScanResult> { return scan_for_delivery(state_->store, request); });
}

base::Result<std::optional<DuePush>> Reader::due_push(SubscriptionId id, const std::vector<Notice>& notices) {
  using Answer = base::Result<std::optional<DuePush>>;
  return state_->query([&]() -> Answer {
    Store& store = state_->store;
    auto subscription =
        store.integration_settings.get().is_push_enabled ? store.subscriptions.find(id) : std::nullopt;
    const auto its_session = subscription ? store.sessions.find(subscription->session) : std::nullopt;
    // Check the session's expiry too, because an expired session and its subscription stay in the state until
    // a Sweep erases them.
    if (!its_session || its_session->expires_ms <= state_->now_ms()) {
      return std::nullopt;
    }
    const AccountId owner = subscription->account;
    PushCheck check(store, owner);
    for (const Notice& notice : notices) {
      check.add(notice);
    }
    auto row = store.messages.find(check.latest());
    if (!row) {
      return std::nullopt;
    }
    const auto its_room = store.rooms.find(row->location.conversation);
    ProfileRow sender = store.profiles.find(row->sender);
    return DuePush{.subscription = *std::move(subscription),
                   .message = to_message(store, *std::move(row), owner),
                   .sender_display_name = std::move(sender.display_name),
                   .is_group = its_room && its_room->is_group(),
                   .count = check.count(),
                   .badge = app_badge_of(store, owner),
                   .quiet_hours = store.preferences.quiet_hours(owner)};
  });
}

base::Result<std::optional<DueCall>> Reader::due_call(HookId id, MessageId message) {
  using Answer = base::Result<std::optional<DueCall>>;
  return state_->query([&]() -> Answer {
    Store& store = state_->store;
    DeliveryRules rules(store);
    auto hook = store.hooks.find(id);
    const auto facts = find_facts(store, message);
    if (!hook || hook->kind == HookKind::incoming || !facts || awaits_erasure(store, *facts) ||
        !rules.is_working(*hook) || !rules.triggers(*facts, *hook)) {
      return std::nullopt;
    }
    auto row = store.messages.find(message);
    // An edit since the scan may have removed the hook's slash command from the message.
    if (!row || (hook->kind == HookKind::command && !command_arguments(row->body, hook->command))) {
      return std::nullopt;
    }
    const AccountId bot = hook->bot;
    return DueCall{.hook = *std::move(hook),
                   .message = to_message(store, *std::move(row), bot),
                   .sender_display_name = store.profiles.find(facts->sender).display_name,
                   .bot_name = store.name_of(bot)};
  });
}

}  // namespace parley::chat
