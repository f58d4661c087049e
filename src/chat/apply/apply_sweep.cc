// Applies the maintenance commands, above all Sweep, which deletes expired rows, cleans up after deleted
// accounts, and carries out tasks and deferred changes.
#include <algorithm>
#include <map>
#include <utility>

#include "base/limits.h"
#include "chat/apply/command_executor.h"
#include "chat/apply/mention_updates.h"

namespace parley::chat {
namespace {

constexpr std::size_t kRowsPerConversation = 4;  // The cost of examining one conversation, counted in rows.
// The cost of removing one room membership, counted in rows: the membership, the room, and the membership of
// the member who may become the room's owner as a result.
constexpr std::size_t kRowsPerMembership = 3;
constexpr std::size_t kDeferredShareDivisor = 5;  // Deferred changes get at least a fifth of a budget.

bool is_result_expired(const StateRow& row, const FormatLimits& limits, const StoredResultTable::Key& key) {
  return row.result_count > limits.max_results ||
         row.timestamp.cluster_time_ms - key.cluster_time_ms >= base::kStoredResultLifetime_ms;
}

// Returns the earliest cluster time at which a session, failed login, link or file expires, or at which a
// retention pass is due.
std::optional<std::int64_t> first_expiry_ms(Store& store) {
  const auto forced_end = store.login_policy.next_forced_end();
  return std::ranges::min(
      {store.sessions.first_expiry_ms(), forced_end ? std::optional(forced_end->at_ms) : std::nullopt,
       store.failed_logins.first_expiry_ms(), store.access.first_expiry_ms(), store.files.first_expiry_ms(),
       store.retention.next_pass_ms()},
      {}, [](const std::optional<std::int64_t>& at_ms) { return at_ms.value_or(INT64_MAX); });
}

}  // namespace

// Does a bounded amount of clean-up: it touches about max_rows_per_command rows, and leaves the remaining
// work to the next Sweep (rule 9). Deferred changes are applied last, because clients can queue them fast
// enough to starve all other work. The deferred changes get a minimum share of the budget even if the other
// work has used it up.
//
// From format 6 on, applying deferred changes records an event, and a log position can have only one stored
// event. If the other work has produced any event, even one that is not stored, the deferred changes
// therefore wait, and get the whole next Sweep for themselves.
CommandResult CommandExecutor::apply(const Sweep&) {
  std::size_t budget = limits_.max_rows_per_command;
  const Task reservation{.kind = TaskKind::reserve_for_deferred_changes};
  const bool needs_event = has_format(StateFormat::v6_cluster_records) && !store_.deferred_changes.is_empty();
  if (!needs_event || !store_.tasks.erase(reservation)) {
    sweep_rows_and_tasks(budget);
  }
  if (needs_event && (has_recorded_event_ || !events_.empty())) {
    store_.tasks.put(reservation);
  } else {
    sweep_deferred_changes(std::max(budget, limits_.max_rows_per_command / kDeferredShareDivisor));
  }
  return done({});
}

void CommandExecutor::sweep_deferred_changes(std::size_t budget) {
  EventRecord::LateActivityPayload changed = apply_deferred_changes(store_, limits_, budget);
  if (has_format(StateFormat::v6_cluster_records) && !changed.accounts.empty()) {
    record_event({.payload = std::move(changed)});
  }
}

void CommandExecutor::sweep_rows_and_tasks(std::size_t& budget) {
  if (store_.tasks.has_urgent()) {
    sweep_tasks(budget);
    if (has_recorded_event_) {
      return;
    }
  }
  sweep_sessions(budget);
  budget -= store_.failed_logins.erase_expired(now_ms(), budget);
  budget -= store_.access.erase_expired(now_ms(), budget);
  while (budget > 0 && !store_.details.first_orphaned().is_none()) {
    const MessageId erased = store_.details.first_orphaned();
    const std::size_t detail_rows = erase_details(erased);
    budget = spend(budget, detail_rows + store_.threads.erase_message(erased));
  }
  budget -= store_.files.erase_expired(now_ms(), budget);
  sweep_deleted_accounts(budget);
  begin_retention_pass_if_due();
  sweep_tasks(budget);
  sweep_results(budget);
}

// There is nothing left to do, because StateMachine::apply has already raised the format.
CommandResult CommandExecutor::apply(const RaiseFormat&) { return done({}); }

// StateMachine::apply has already advanced cluster time, which is the only purpose of a Tick.
CommandResult CommandExecutor::apply(const Tick&) { return done({}); }

// There is nothing left to do, because StateMachine::apply itself records the state hash for the comparison.
CommandResult CommandExecutor::apply(const CompareStates&) { return done({}); }

void CommandExecutor::sweep_sessions(std::size_t& budget) {
  std::map<AccountId, std::vector<SessionHash>> ended;
  for (const SessionRow& session : store_.sessions.oldest(budget)) {
    if (session.expires_ms > now_ms() || budget == 0) {
      break;
    }
    budget = spend(budget, erase_session(session));
    ended[session.account].push_back(session.hash);
  }
  while (budget > 0) {
    const auto next = store_.login_policy.next_forced_end();
    if (!next || next->at_ms > now_ms()) {
      break;
    }
    const SessionRow session = *store_.sessions.find(next->session);
    budget = spend(budget, erase_session(session));
    ended[session.account].push_back(session.hash);
  }
  for (auto& [account, sessions] : ended) {
    emit_sessions_ended(account, std::move(sessions), {});
  }
}

// Cleans up after deleted accounts, one account at a time and in three phases:
// 1. Notify the accounts that had a direct conversation with the deleted account.
// 2. Remove the deleted account from its rooms.
// 3. Erase the direct messages that nobody can see.
void CommandExecutor::sweep_deleted_accounts(std::size_t& budget) {
  // The state can store only one event for each log position, and this whole Sweep has a single position. The
  // loop therefore stops before a step that could record a second event.
  bool has_notified = false;
  while (budget > 0) {
    auto deletion = store_.accounts.next_deletion();
    if (!deletion) {
      return;
    }
    if (!deletion->has_notified_all) {
      if (has_notified) {
        return;
      }
      has_notified = true;
      deletion->has_notified_all = notify_peers_of_deletion(*deletion);
      if (deletion->has_notified_all) {
        deletion->after_peer = {};
      }
      store_.accounts.put_deletion(*deletion);
      budget = spend(budget, limits_.max_peers_notified_at_once);
    } else if (const auto memberships = store_.rooms.memberships_of(deletion->account, {}, 1);
               !memberships.empty()) {
      if (std::exchange(has_notified, true)) {
        return;
      }
      remove_members(memberships.front().room, {deletion->account});
      record_event({.author = deletion->account,
                    .payload = EventRecord::RoomPayload{
                        memberships.front().room, MemberChange::remove, {deletion->account}}});
      budget = spend(budget, kRowsPerMembership);
    } else if (clear_conversations(*deletion, budget)) {
      store_.accounts.erase_deletion(deletion->account);
      budget = spend(budget, 1);
    } else {
      store_.accounts.put_deletion(*deletion);
      return;
    }
  }
}

// Erases those of the deleted account's direct messages that nobody can see any more, conversation by
// conversation. Returns whether all conversations are finished.
bool CommandExecutor::clear_conversations(AccountDeletion& deletion, std::size_t& budget) {
  while (budget > 0) {
    const auto members = store_.conversations.of_account(
        deletion.account, deletion.after_peer, std::max<std::size_t>(1, budget / kRowsPerConversation));
    if (members.empty()) {
      return true;
    }
    for (const DirectConversationRow& member : members) {
      budget = spend(budget, kRowsPerConversation);
      if (!clear_conversation(deletion.account, member, budget)) {
        return false;
      }
      deletion.after_peer = member.peer;
    }
  }
  return false;
}

// Erases the messages that the deleted account received. Also erases the messages that it sent, if the
// recipient has deleted them. If neither account exists any more, erases all messages and the conversation
// itself. Returns false if the budget ran out first.
bool CommandExecutor::clear_conversation(AccountId deleted_account, const DirectConversationRow& member,
                                         std::size_t& budget) {
  const AccountPair pair = pair_of(deleted_account, member.peer);
  const bool are_both_deleted = pair.is_self() || !store_.is_alive(member.peer);
  const Lane received = lane_of_sender(pair, member.peer);
  for (const Lane lane : all_direct_lanes()) {
    const bool is_received = (lane & kLaneFromHigh) == received;
    if (!are_both_deleted && !is_received && (lane & kLaneHiddenFromRecipient) == 0) {
      continue;
    }
    const auto ids = store_.messages.oldest_in_lane(member.conversation, lane, budget);
    for (const MessageId id : ids) {
      if (budget == 0) {
        break;
      }
      const std::size_t message_rows = erase_message(id);
      budget = spend(budget, message_rows + store_.erasures.erase_saved(id, kNoRowLimit));
    }
    if (budget == 0) {
      return false;
    }
  }
  if (are_both_deleted) {
    store_.conversations.erase(member.conversation, pair);
    budget = spend(budget, 3);
  }
  return true;
}

void CommandExecutor::sweep_results(std::size_t& budget) {
  if (const auto& first = store_.results.lowest();
      !first || !is_result_expired(store_.state_row, limits_, *first)) {
    return;
  }
  for (const auto& key : store_.results.lowest(budget)) {
    if (!is_result_expired(store_.state_row, limits_, key)) {
      break;
    }
    forget_result(key);
    budget = spend(budget, 1);
  }
}

bool has_sweep_work(Store& store, const FormatLimits& limits) {
  const std::int64_t now_ms = store.state_row.timestamp.cluster_time_ms;
  const auto expires_ms = first_expiry_ms(store);
  const auto& result = store.results.lowest();
  return (expires_ms && *expires_ms <= now_ms) || store.accounts.has_deletions() || store.tasks.first() ||
         !store.deferred_changes.is_empty() || !store.details.first_orphaned().is_none() ||
         (result && is_result_expired(store.state_row, limits, *result));
}

std::optional<std::int64_t> next_expiry_ms(Store& store) {
  auto next_ms = first_expiry_ms(store);
  if (const auto& result = store.results.lowest()) {
    const std::int64_t forgotten_ms = result->cluster_time_ms + base::kStoredResultLifetime_ms;
    next_ms = next_ms ? std::min(*next_ms, forgotten_ms) : forgotten_ms;
  }
  return next_ms;
}

}  // namespace parley::chat
