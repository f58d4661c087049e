#include "chat/apply/erasure/erasure_tasks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "chat/apply/activity_tasks.h"
#include "chat/apply/erasure/message_expiry.h"
#include "chat/apply/row_budget.h"
#include "chat/apply/thread_followers.h"

namespace parley::chat {

bool ErasureTasks::advance(Task& task) {
  store_.messages.flush_pending_rows();
  switch (task.kind) {
    case TaskKind::dismiss_members:
      return dismiss_members(task);
    case TaskKind::review_followers:
      return review_followers(task);
    case TaskKind::announce_profile:
      event_ = EventRecord{.author = AccountId(task.subject), .payload = EventRecord::ProfilePayload{}};
      return true;
    case TaskKind::erase_audit_origins:
      return erase_audit_origins(task);
    case TaskKind::erase_direct_messages:
      return erase_direct_messages(task);
    case TaskKind::erase_messages_in_rooms:
      return erase_messages_in_rooms(task);
    case TaskKind::clear_deleted_room:
      return clear_deleted_room(RoomId(task.subject));
    case TaskKind::expire_messages:
      return expire_messages();
    default:
      throw_damaged("a stored task has an unknown kind");
  }
}

bool ErasureTasks::dismiss_members(const Task& task) {
  constexpr std::size_t kRowsPerMember = 5;  // The membership, addition, preference, departure and task.
  const RoomId room(task.subject);
  std::vector<AccountId> accounts;
  for (const RoomMembership& member :
       store_.rooms.memberships_in(room, {}, affordable_steps(budget_, kRowsPerMember))) {
    accounts.push_back(member.account);
    on_departure(store_, {member.account, room, position_});
  }
  if (!accounts.empty()) {
    store_.rooms.erase_memberships(room, accounts);
    budget_ = spend(budget_, kRowsPerMember * accounts.size());
    event_ =
        EventRecord{.author = task.actor,
                    .payload = EventRecord::RoomPayload{room, MemberChange::remove, std::move(accounts)}};
  }
  return store_.rooms.find(room)->member_count == 0;
}

bool ErasureTasks::review_followers(Task& task) {
  constexpr std::size_t kRowsPerReview = 4;  // The follower, the old and the new item, and the counters.
  const MessageId thread(task.subject);
  const std::size_t limit = affordable_steps(budget_, kRowsPerReview);
  const auto rows = store_.threads.followers(thread, AccountId(task.cursor), limit);
  ThreadFollowers followers(store_, limits_, thread);
  std::vector<AccountId> changed;
  for (const FollowerRow& follower : rows) {
    task.cursor = follower.account.value();
    if (follower.is_unread && followers.mark_read(follower, follower.read_up_to)) {
      changed.push_back(follower.account);
    }
  }
  budget_ = spend(budget_, kRowsPerReview * rows.size());
  if (!changed.empty()) {
    event_ = EventRecord{.payload = EventRecord::LateActivityPayload{rows.front().room, std::move(changed)}};
  }
  return rows.size() < limit;
}

bool ErasureTasks::erase_audit_origins(Task& task) {
  // Skip the audit entries from before the account existed. An account's id is the position that created it.
  const Position after(std::max(task.cursor, task.subject - 1));
  task.cursor =
      store_.audit.erase_origins(AccountId(task.subject), after, affordable_steps(budget_, 1)).value();
  budget_ = 0;
  return task.cursor == 0;
}

bool ErasureTasks::erase_direct_messages(Task& task) {
  while (may_continue()) {
    const auto next = store_.conversations.of_account(AccountId(task.subject), AccountId(task.cursor), 1);
    if (next.empty()) {
      return true;
    }
    // Each step of the task starts again at the conversation's first lane. A direct message can move to
    // another lane between two steps, so a cursor saved by the previous step could miss the message.
    if (ErasureCursor cursor{next.front().conversation}; !erase_messages(kEraseAllMessages, cursor)) {
      break;
    }
    task.cursor = next.front().peer.value();
  }
  return false;
}

// Erases the account's messages and reactions in rooms. All rooms must be scanned, because the state keeps no
// lasting record of the rooms that an account has left, and has no index on the sender. Such an index would
// slow down every send.
bool ErasureTasks::erase_messages_in_rooms(const Task& task) {
  const AccountId account(task.subject);
  ErasureCursor cursor = store_.erasures.cursor(account);
  while (may_continue() && erase_messages({.account = account}, cursor)) {
    cursor = {store_.erasures.next_room(cursor.conversation)};
    if (cursor.conversation.is_none()) {
      store_.erasures.erase_cursor(account);
      // Deleting a file costs one event for each message that still uses the file. The account's files are
      // therefore deleted only now, after its messages have been erased.
      store_.tasks.put({TaskKind::delete_all_files, task.subject, position_.value(), task.actor});
      return true;
    }
  }
  store_.erasures.put_cursor(account, cursor);
  return false;
}

bool ErasureTasks::clear_deleted_room(RoomId room) {
  if (ErasureCursor cursor{room}; !erase_messages(kEraseAllMessages, cursor)) {
    return false;
  }
  budget_ -= store_.erasures.erase_join_notices(room, budget_);
  return budget_ > 0;
}

bool ErasureTasks::expire_messages() {
  RetentionPassStep step = advance_retention_pass(store_, limits_, position_, budget_);
  event_ = std::move(step.event);
  return step.is_finished;
}

bool ErasureTasks::erase_messages(const ErasureRule& rule, ErasureCursor& cursor) {
  MessageEraser eraser(store_, limits_, position_, rule, budget_);
  const bool is_finished = eraser.advance(cursor);
  event_ = eraser.finish(cursor.conversation);
  return is_finished;
}

}  // namespace parley::chat
