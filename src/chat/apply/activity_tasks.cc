#include "chat/apply/activity_tasks.h"

#include <optional>
#include <vector>

#include "chat/apply/activity_items.h"
#include "chat/apply/addressees.h"
#include "chat/apply/row_budget.h"

namespace parley::chat {
namespace {

// Changing an activity item writes the item's row and the row with its account's counters.
constexpr std::size_t kRowsPerItem = 2;
// Erasing a follower changes the follower's row and the follower count in the thread's summary.
constexpr std::size_t kRowsPerFollower = 2;

// Creates the activity items for the unread mentions in a message from before format 5. For @all, queues a
// task that creates them. If the message was retracted, deletes its mention rows instead, because a
// retraction in older formats did not delete them. Returns the number of rows to deduct from the sweep's
// budget.
std::size_t import_message(Store& store, const FormatLimits& limits, const MessageDetailRow& details) {
  const StoredMentions mentions = StoredMentions::decode(details.mentioned);
  const auto location = mentions.is_empty() ? std::nullopt : store.messages.location(details.message);
  if (!location) {
    return 1;
  }
  if (mentions.all && details.is_retracted) {
    store.mentions.erase(*location, AccountId());
  } else if (mentions.all) {
    store.tasks.put({.kind = TaskKind::import_all_items, .subject = details.message.value()});
  }
  ActivityItems items(store, limits);
  for (const AccountId account : mentions.named) {
    const auto membership = store.rooms.find_membership(location->conversation, account);
    if (details.is_retracted) {
      store.mentions.erase(*location, account);
    } else if (membership && membership->read_up_to < location->id &&
               !items.find(membership_key(*membership), location->id, false)) {
      items.put_unread(membership_key(*membership), location->id, ActivityKind::mention,
                       Position(location->id.value()));
    }
  }
  return 2 + kRowsPerItem * mentions.named.size();
}

}  // namespace

void on_departure(Store& store, const Departure& departure) {
  store.preferences.put(departure.account, {departure.room});
  if (!store.activity.obsolete_after(departure, 1).empty() ||
      !store.threads.obsolete_after(departure, 1).empty()) {
    store.activity.put_departure(departure);
    store.tasks.put({.kind = TaskKind::clear_departures});
  }
}

// Creates the activity items for an @all message from before format 5, for the next batch of members. Returns
// whether the task is finished. Each batch reads the message again, so an edit or a retraction does not have
// to restart the task.
bool import_all_items(Store& store, const FormatLimits& limits, Task& task, std::size_t& budget) {
  const MessageId id(task.subject);
  const auto message = store.messages.find(id);
  const auto details = store.details.find(id);
  if (!message || !details) {
    throw_damaged("a stored task refers to a missing message");
  }
  const Addressees addressees = addressees_of(store, *message, *details);
  const std::size_t limit = affordable_steps(budget, kRowsPerItem);
  const auto memberships =
      store.rooms.memberships_in(message->location.conversation, AccountId(task.cursor), limit);
  ActivityItems items(store, limits);
  for (const RoomMembership& membership : memberships) {
    task.cursor = membership.account.value();
    const auto kind =
        addressees.kind_for({membership.account, membership.joined_at, membership.visible_after});
    if (kind && membership.read_up_to < id && membership.joined_at < addressees.all_position() &&
        !items.find(membership_key(membership), id, false)) {
      items.put_unread(membership_key(membership), id, *kind, addressees.all_position());
    }
  }
  budget = spend(budget, kRowsPerItem * memberships.size());
  return memberships.size() < limit;
}

bool clear_departures(Store& store, std::size_t& budget) {
  while (const auto departure = store.activity.first_departure()) {
    const auto items = store.activity.obsolete_after(*departure, affordable_steps(budget, kRowsPerItem));
    for (const ActivityRow& item : items) {
      store.activity.replace(item, std::nullopt);
    }
    budget = spend(budget, kRowsPerItem * items.size());
    const auto followers =
        store.threads.obsolete_after(*departure, affordable_steps(budget, kRowsPerFollower));
    for (const FollowerRow& follower : followers) {
      store.threads.erase_follower(follower);
    }
    budget = spend(budget, 1 + kRowsPerFollower * followers.size());
    if (items.empty() && followers.empty()) {
      store.activity.erase_departure(*departure);
    }
    if (budget == 0) {
      return false;
    }
  }
  return true;
}

bool erase_preferences(Store& store, AccountId account, std::size_t& budget) {
  store.preferences.set_quiet_hours(account, std::nullopt);
  const std::size_t limit = affordable_steps(budget, 1);
  const std::size_t erased = store.preferences.erase_some(account, limit);
  budget = spend(budget, erased);
  return erased < limit;
}

bool import_mentions(Store& store, const FormatLimits& limits, Task& task, std::size_t& budget) {
  const auto rows =
      store.details.between(MessageId(task.cursor), MessageId(task.subject), affordable_steps(budget, 1));
  for (const MessageDetailRow& details : rows) {
    task.cursor = details.message.value();
    budget = spend(budget, import_message(store, limits, details));
    if (budget == 0) {
      break;
    }
  }
  return rows.empty() || task.cursor == task.subject;
}

}  // namespace parley::chat
