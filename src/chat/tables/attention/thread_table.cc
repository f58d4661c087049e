#include "chat/tables/attention/thread_table.h"

#include <algorithm>

#include "chat/model/byte_encoding.h"
#include "chat/model/format_limits.h"

namespace parley::chat {

ThreadRow ThreadTable::find(MessageId thread) {
  if (const ThreadRow* const cached = summaries_.find(thread)) {
    return *cached;
  }
  const auto row = sql_.first<ThreadRow>("SELECT * FROM thread WHERE id = ?", thread);
  return row ? summaries_.put(thread, *row) : ThreadRow{.id = thread};
}

void ThreadTable::put(const ThreadRow& row) {
  sql_.execute("INSERT OR REPLACE INTO thread VALUES (?, ?, ?, ?, ?, ?)", row.id, row.reply_count,
               row.last_reply, row.last_sender, row.follower_count, SqlBlob{row.participants});
  summaries_.put(row.id, row);
}

MessageId ThreadTable::thread_of(MessageId message) {
  return sql_.first<MessageId>("SELECT thread FROM thread_reply WHERE message = ?", message)
      .value_or(MessageId());
}

MessageId ThreadTable::first_message_for(MessageId message) {
  const MessageId thread = thread_of(message);
  return thread.is_none() ? message : thread;
}

bool ThreadTable::add_reply(MessageId thread, MessageId reply, AccountId sender) {
  ThreadRow row = find(thread);
  ++row.reply_count;
  sql_.execute("INSERT INTO thread_reply VALUES (?, ?, ?, ?, ?)", reply, thread, sender, row.reply_count,
               sender != row.last_sender);
  row.last_reply = reply;
  row.last_sender = sender;
  if (auto participants = decode_ids<AccountId>(row.participants);
      participants.size() < kMaxAccountsInSummary &&
      std::ranges::find(participants, sender) == participants.end()) {
    participants.push_back(sender);
    row.participants = encode_ids(participants);
  }
  put(row);
  return row.reply_count == 1;
}

std::size_t ThreadTable::erase_message(MessageId message) {
  summaries_.erase(message);
  const std::size_t summaries = sql_.execute("DELETE FROM thread WHERE id = ?", message);
  return summaries + sql_.execute("DELETE FROM thread_reply WHERE message = ?", message);
}

std::vector<MessageId> ThreadTable::replies(MessageId thread, MessageId from, bool newest_first,
                                            std::size_t limit) {
  if (newest_first) {
    return sql_.all<MessageId>(
        "SELECT message FROM thread_reply WHERE thread = ? AND message < ? ORDER BY message DESC LIMIT ?",
        thread, from, limit);
  }
  return sql_.all<MessageId>(
      "SELECT message FROM thread_reply WHERE thread = ? AND message > ? ORDER BY message LIMIT ?", thread,
      from, limit);
}

std::vector<ReplyRow> ThreadTable::replies_after(MessageId thread, MessageId after, std::size_t limit) {
  return sql_.all<ReplyRow>(
      "SELECT message, sender, number FROM thread_reply WHERE thread = ? AND message > ? ORDER BY message "
      "LIMIT ?",
      thread, after, limit);
}

// Reads the replies in batches, and drops those from `account`. If a batch ends with a reply from `account`,
// one index lookup skips all the replies that `account` sent directly after it, so a long series of the
// account's own replies does not add to the cost.
std::vector<MessageId> ThreadTable::replies_from_others(MessageId thread, AccountId account, MessageId after,
                                                        std::size_t limit) {
  std::vector<MessageId> found;
  while (found.size() < limit) {
    const std::size_t wanted = limit - found.size();
    const std::vector<ReplyRow> batch = replies_after(thread, after, wanted);
    for (const ReplyRow& reply : batch) {
      if (reply.sender != account) {
        found.push_back(reply.message);
      }
    }
    if (batch.size() < wanted) {
      break;
    }
    after = batch.back().message;
    if (batch.back().sender == account) {
      const auto next_run = sql_.first<MessageId>(
          "SELECT message FROM thread_reply INDEXED BY thread_reply_runs WHERE thread = ? AND starts_run = 1 "
          "AND message > ? ORDER BY message",
          thread, after);
      if (!next_run) {
        break;
      }
      after = MessageId(next_run->value() - 1);
    }
  }
  return found;
}

std::optional<FollowerRow> ThreadTable::find_follower(MessageId thread, AccountId account) {
  return sql_.first<FollowerRow>("SELECT * FROM follower WHERE thread = ? AND account = ?", thread, account);
}

std::vector<FollowerRow> ThreadTable::read_followers(MessageId thread, AccountId after, std::size_t limit) {
  return sql_.all<FollowerRow>(
      "SELECT * FROM follower INDEXED BY follower_by_unread WHERE thread = ? AND following = 1 AND unread = "
      "0 AND account > ? ORDER BY account LIMIT ?",
      thread, after, limit);
}

std::vector<FollowerRow> ThreadTable::obsolete_after(const Departure& departure, std::size_t limit) {
  return sql_.all<FollowerRow>(
      "SELECT * FROM follower WHERE account = ? AND room = ? AND joined_at < ? ORDER BY joined_at, thread "
      "LIMIT ?",
      departure.account, departure.room, departure.position, limit);
}

void ThreadTable::insert_follower(const FollowerRow& row) {
  sql_.execute("INSERT INTO follower VALUES (?, ?, ?, ?, ?, ?, ?)", row.thread, row.account, row.room,
               row.joined_at, row.is_following, row.is_unread, row.read_up_to);
  if (row.is_following) {
    ThreadRow thread = find(row.thread);
    ++thread.follower_count;
    put(thread);
  }
}

void ThreadTable::erase_follower(const FollowerRow& row) {
  sql_.execute("DELETE FROM follower WHERE thread = ? AND account = ?", row.thread, row.account);
  if (row.is_following) {
    ThreadRow thread = find(row.thread);
    --thread.follower_count;
    put(thread);
  }
}

void ThreadTable::update_follower(const FollowerRow& row) {
  sql_.execute("UPDATE follower SET unread = ?, read_up_to = ? WHERE thread = ? AND account = ?",
               row.is_unread, row.read_up_to, row.thread, row.account);
}

void ThreadTable::erase_reply(MessageId thread, MessageId reply) {
  // `starts_run` marks the first of consecutive replies from one sender. If this reply has the mark, move it
  // to the next reply.
  sql_.execute(
      "UPDATE thread_reply SET starts_run = 1 WHERE message = (SELECT min(message) FROM thread_reply WHERE "
      "thread = ?1 AND message > ?2) AND (SELECT starts_run FROM thread_reply WHERE message = ?2)",
      thread, reply);
  sql_.execute("DELETE FROM thread_reply WHERE message = ?", reply);
}

void ThreadTable::summarize_after_erasure(MessageId thread, std::uint32_t erased_count) {
  const ReplyRow last =
      sql_.first<ReplyRow>(
              "SELECT message, sender, number FROM thread_reply WHERE thread = ? ORDER BY message DESC",
              thread)
          .value_or(ReplyRow());
  ThreadRow row = find(thread);
  row.reply_count = last.message.is_none() ? 0 : row.reply_count - erased_count;
  row.last_reply = last.message;
  row.last_sender = last.sender;
  row.participants = encode_ids(first_senders_of(replies_after(thread, {}, kRepliesSearchedForParticipants)));
  put(row);
}

std::vector<FollowerRow> ThreadTable::followers(MessageId thread, AccountId after, std::size_t limit) {
  return sql_.all<FollowerRow>(
      "SELECT * FROM follower WHERE thread = ? AND account > ? ORDER BY account LIMIT ?", thread, after,
      limit);
}

std::vector<AccountId> first_senders_of(const std::vector<ReplyRow>& replies) {
  std::vector<AccountId> senders;
  for (const ReplyRow& reply : replies) {
    if (senders.size() < kMaxAccountsInSummary && std::ranges::count(senders, reply.sender) == 0) {
      senders.push_back(reply.sender);
    }
  }
  return senders;
}

}  // namespace parley::chat
