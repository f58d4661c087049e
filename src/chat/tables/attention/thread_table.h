// ThreadTable holds each thread's summary, its replies and its followers. A thread's id is the id of its
// first message. The tables exist from state format 5 on. Private to chat, and used only on the OS thread
// that owns the Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/bounded_cache.h"
#include "chat/model/types.h"
#include "chat/sqlite/statements.h"
#include "chat/tables/attention/membership_key.h"

namespace parley::chat {

// A thread's summary. The row is created when the thread gets its first reply or its first follower.
struct ThreadRow {
  MessageId id;
  std::uint32_t reply_count = 0;
  MessageId last_reply;
  AccountId last_sender;
  std::uint32_t follower_count = 0;
  std::string participants;  // Account ids, encoded by append_ids().
};

struct ReplyRow {
  MessageId message;
  AccountId sender;
  std::uint32_t number = 0;  // 1 for the thread's first reply.
};

// How many replies are read to recompute a thread's participants, after an erasure or for a member who cannot
// see the thread's first message.
inline constexpr std::size_t kRepliesSearchedForParticipants = 100;
// Returns the first kMaxAccountsInSummary distinct senders.
[[nodiscard]] std::vector<AccountId> first_senders_of(const std::vector<ReplyRow>& replies);

struct FollowerRow {
  MessageId thread;
  AccountId account;
  RoomId room;
  Position joined_at;  // The position at which the account joined the room. See MembershipKey.
  // False if the account has unfollowed the thread. The row is kept, so that a later mention does not make
  // the account follow the thread again.
  bool is_following = false;
  bool is_unread = false;  // Whether the account has an unread activity item for the thread.
  MessageId read_up_to;

  [[nodiscard]] MembershipKey member() const { return {room, account, joined_at}; }
  // Whether the account still follows the thread. `member_since` is the position at which the account last
  // joined the room. A row from before the account left and rejoined the room does not count.
  [[nodiscard]] bool is_current_for(Position member_since) const {
    return is_following && joined_at == member_since;
  }
};

class ThreadTable {
 public:
  ThreadTable(SQLite::Database& db, const StateFormat& format, std::size_t cache_limit)
      : sql_(db, format, StateFormat::v5_activity), summaries_(cache_limit) {}
  void clear_cache() { summaries_.clear(); }

  // Returns an empty summary if the thread has no row. Existing rows are cached.
  [[nodiscard]] ThreadRow find(MessageId thread);
  // Returns true if a member can see the thread's first message or any of its replies. `visible_after` comes
  // from the member's room membership: the member sees only messages with a higher id.
  [[nodiscard]] bool is_visible(MessageId thread, MessageId visible_after) {
    return thread > visible_after || find(thread).last_reply > visible_after;
  }
  // Returns the thread in which `message` is a reply, or none.
  [[nodiscard]] MessageId thread_of(MessageId message);
  // Like thread_of(), but returns `message` itself if it is not a reply in a thread.
  [[nodiscard]] MessageId first_message_for(MessageId message);
  // Adds the reply, and updates the summary. Returns whether this is the thread's first reply.
  bool add_reply(MessageId thread, MessageId reply, AccountId sender);
  // Erases the thread summary and the reply row that belong to a message, after the message itself has been
  // erased. Returns the number of rows that were erased.
  std::size_t erase_message(MessageId message);

  // Removes a reply from its thread. After a command has removed all the replies that it erases, it must call
  // summarize_after_erasure().
  void erase_reply(MessageId thread, MessageId reply);
  // Updates the thread's reply count, last reply and participants after `erased_count` replies were erased.
  void summarize_after_erasure(MessageId thread, std::uint32_t erased_count);
  // Returns up to `limit` replies: those below `from` in descending order if `newest_first` is set, and
  // otherwise those above `from` in ascending order.
  [[nodiscard]] std::vector<MessageId> replies(MessageId thread, MessageId from, bool newest_first,
                                               std::size_t limit);
  [[nodiscard]] std::vector<ReplyRow> replies_after(MessageId thread, MessageId after, std::size_t limit);
  // Returns the thread's replies after `after` that `account` did not send, oldest first. Used only for
  // threads in rooms. The cost depends only on `limit`, however many of the account's own replies are
  // skipped.
  [[nodiscard]] std::vector<MessageId> replies_from_others(MessageId thread, AccountId account,
                                                           MessageId after, std::size_t limit);

  // Returns the account's row even if the account no longer follows the thread. The caller must check two
  // fields:
  // - `is_following` is false if the account has unfollowed.
  // - `joined_at` identifies the room membership for which the row was written. If the account's current room
  //   membership has a different `joined_at`, the account has left the room after the row was written.
  [[nodiscard]] std::optional<FollowerRow> find_follower(MessageId thread, AccountId account);
  // Returns, in order of account id, the thread's follower rows for the accounts above `after`. Includes the
  // rows of accounts that have unfollowed.
  [[nodiscard]] std::vector<FollowerRow> followers(MessageId thread, AccountId after, std::size_t limit);
  // Returns the followers who have read the thread, meaning that they have no unread item for it. The result
  // is in id order, and starts after the account `after`.
  [[nodiscard]] std::vector<FollowerRow> read_followers(MessageId thread, AccountId after, std::size_t limit);
  [[nodiscard]] std::vector<FollowerRow> obsolete_after(const Departure& departure, std::size_t limit);
  // insert_follower() and erase_follower() also update the thread's count of followers.
  void insert_follower(const FollowerRow& row);
  void erase_follower(const FollowerRow& row);
  // Writes `is_unread` and `read_up_to`.
  void update_follower(const FollowerRow& row);

 private:
  void put(const ThreadRow& row);

  Statements sql_;
  BoundedCache<MessageId, ThreadRow> summaries_;
};

}  // namespace parley::chat
