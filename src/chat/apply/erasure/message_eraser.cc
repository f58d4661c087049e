#include "chat/apply/erasure/message_eraser.h"

#include <algorithm>
#include <utility>

#include "chat/apply/activity_items.h"
#include "chat/apply/addressees.h"
#include "chat/apply/row_budget.h"

namespace parley::chat {
namespace {

constexpr std::size_t kCandidatesPerQuery = 8;
// Reading a row is cheaper than changing one, so reading this many rows costs only one row of the budget.
constexpr std::size_t kReadsPerBudgetRow = 4;

}  // namespace

bool MessageEraser::advance(ErasureCursor& cursor) {
  while (charge(1)) {
    const auto next = store_.erasures.first_lane_from(cursor.conversation, cursor.lane);
    if (!next || next->conversation != cursor.conversation) {
      return true;
    }
    if (next->lane != cursor.lane) {
      cursor = *next;
    }
    if (!advance_in_lane(cursor)) {
      break;
    }
    cursor = {cursor.conversation, cursor.lane + 1};
  }
  return false;
}

bool MessageEraser::advance_in_lane(ErasureCursor& cursor) {
  while (charge(kCandidatesPerQuery / kReadsPerBudgetRow)) {
    const auto candidates = store_.erasures.candidates_after(cursor, rule_.account, kCandidatesPerQuery);
    for (const ErasureCandidate& message : candidates) {
      if (rule_.selects(message)) {
        if (!erase_with_replies(message.id)) {
          return false;
        }
      } else if (message.has_reaction) {
        charge(store_.erasures.erase_reactions_by(message.id, rule_.account));
        note_change(message.id, 0);
      } else if (rule_.account.is_none() &&
                 message.sent_at_unix_ms <= store_.state_row.timestamp.wall_unix_ms) {
        // This message has not expired. A lane is sorted by time, even if it contains imported messages. The
        // later messages of the lane have therefore not expired either, so stop here. A message that is dated
        // in the future does not stop the scan, because its date must be wrong.
        return true;
      }
      cursor.message = message.id;
      if (budget_ == 0 || !retracted_.is_none()) {
        return false;
      }
    }
    if (candidates.size() < kCandidatesPerQuery) {
      return true;
    }
  }
  return false;
}

// Erases the message's thread replies, oldest first, and then the message. If this function reaches a reply
// that `rule_` does not select for erasure, it stops there. It then retracts the message instead of erasing
// it, because clients need the message to open the thread with the remaining replies.
bool MessageEraser::erase_with_replies(MessageId id) {
  const auto message = store_.messages.find(id);
  if (!message) {
    return true;  // The message was a reply, and this command has already erased it with its thread.
  }
  while (budget_ > 0) {
    const auto oldest = store_.threads.replies(id, {}, false, 1);
    if (oldest.empty()) {
      return erase(*message);
    }
    const auto reply = store_.messages.find(oldest.front());
    if (!reply) {
      return false;  // The reply is a deleted direct message, whose other rows a later Sweep erases.
    }
    if (!rule_.selects({reply->location.id, reply->sender, reply->sent_at_unix_ms, reply->request_id})) {
      return retract(*message);
    }
    if (!erase(*reply)) {
      return false;
    }
  }
  return false;
}

bool MessageEraser::erase(const MessageRow& message) {
  const MessageId id = message.location.id;
  if (!erase_mentions_and_reactions(message) || !erase_items(id, true) || !erase_followers(id) ||
      !charge(store_.erasures.erase_saved(id, budget_))) {
    return false;
  }
  if (const MessageId thread = store_.threads.thread_of(id); !thread.is_none()) {
    store_.threads.erase_reply(thread, id);
    charge(2);
    note_change(thread, 1);
  }
  erase_details(id);
  store_.messages.erase(id);
  // Charge one row for the message, and one more for the queries that looked for its dependent rows.
  charge(2 + store_.threads.erase_message(id));
  erased_.push_back(id);
  return true;
}

bool MessageEraser::retract(const MessageRow& message) {
  const MessageId id = message.location.id;
  if (store_.details.find(id).value_or(MessageDetailRow()).is_retracted) {
    charge(1);
    return true;
  }
  // A command can record only one event, and a retraction needs an event of its own. If this command has
  // already erased or changed messages, its event must report those changes. The retraction is then left to a
  // later command.
  if (!erased_.empty() || !changed_.empty() || !erase_mentions_and_reactions(message)) {
    return false;
  }
  erase_details(id);
  store_.messages.set_body(id, kRetractedBody);
  store_.details.put({.message = id, .version = position_, .is_retracted = true});
  charge(2);
  retracted_ = id;
  return true;
}

bool MessageEraser::erase_mentions_and_reactions(const MessageRow& message) {
  const MessageId id = message.location.id;
  const auto details = store_.details.find(id);
  if (!details) {
    return true;
  }
  // A deferred change can still create rows for the message, so wait until Sweeps have applied that change.
  if (store_.deferred_changes.has_change_of(id)) {
    return false;
  }
  if (is_room_lane(message.location.lane)) {
    std::vector<AccountId> accounts = addressees_of(store_, message, *details).individuals();
    accounts.emplace_back();  // The row for @all.
    for (const AccountId account : accounts) {
      if (!charge(store_.mentions.erase(message.location, account))) {
        return false;
      }
    }
  }
  return erase_items(id, false) && charge(store_.erasures.erase_reactions(id, budget_));
}

bool MessageEraser::erase_items(MessageId id, bool is_thread) {
  constexpr std::size_t kRowsPerErasedItem = 3;  // The item, its account's counters, and the follower.
  const auto items = store_.activity.of_message(id, is_thread, budget_ / kRowsPerErasedItem + 1);
  for (const ActivityRow& item : items) {
    ActivityItems(store_, limits_).erase(item);
  }
  return charge(kRowsPerErasedItem * items.size());
}

bool MessageEraser::erase_followers(MessageId thread) {
  constexpr std::size_t kRowsPerErasedFollower = 2;  // The follower and the thread's summary.
  const auto followers = store_.threads.followers(thread, {}, budget_ / kRowsPerErasedFollower + 1);
  for (const FollowerRow& follower : followers) {
    store_.threads.erase_follower(follower);
  }
  return charge(kRowsPerErasedFollower * followers.size());
}

void MessageEraser::erase_details(MessageId id) {
  const auto details = store_.details.find(id);
  if (!details) {
    return;
  }
  // Before this function runs, erase_mentions_and_reactions() may have called addressees_of(), which needs
  // the author of the message that this message quotes. If the quoted message has been erased,
  // addressees_of() may have searched the room's mentions for that author. Charge that search to the row
  // budget.
  constexpr std::size_t kRowsPerMentionSearch = 50;
  if (!details->reply_to.is_none() && !store_.messages.location(details->reply_to)) {
    charge(kRowsPerMentionSearch);
  }
  charge(store_.details.erase(id));
  charge(store_.files.release_uses(holder(id), store_.state_row.timestamp.cluster_time_ms));
}

void MessageEraser::note_change(MessageId id, std::uint32_t erased_replies) {
  // Charges the row budget in advance for finish(), which reads some replies, and writes the message's
  // details, the thread's summary and a task.
  constexpr std::size_t kRowsPerChangedMessage = 6;
  if (!changed_.contains(id)) {
    charge(kRowsPerChangedMessage);
  }
  changed_[id] += erased_replies;
}

bool MessageEraser::charge(std::size_t rows) {
  budget_ = spend(budget_, rows);
  return budget_ > 0;
}

std::optional<EventRecord> MessageEraser::finish(ConversationId conversation) {
  if (!retracted_.is_none()) {
    return EventRecord{.payload = EventRecord::MessagePayload{retracted_, MessageChange::retract}};
  }
  if (erased_.empty() && changed_.empty()) {
    return std::nullopt;
  }
  if (!erased_.empty() && store_.rooms.find(conversation)) {
    store_.erasures.set_version(position_);
  }
  std::ranges::sort(erased_);
  EventRecord::DeletedPayload payload{std::move(erased_), conversation};
  for (const auto& [id, erased_replies] : changed_) {
    auto details = store_.messages.location(id) ? store_.details.find(id) : std::nullopt;
    if (!details) {
      continue;
    }
    details->version = position_;
    store_.details.put(*details);
    payload.changed_ids.push_back(id);
    if (erased_replies > 0) {
      store_.threads.summarize_after_erasure(id, erased_replies);
      store_.tasks.put({.kind = TaskKind::review_followers, .subject = id.value()});
    }
  }
  return EventRecord{.payload = std::move(payload)};
}

}  // namespace parley::chat
