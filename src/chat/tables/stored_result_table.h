// StoredResultTable holds the stored results of writes, keyed by request id and owner. They give a retry the
// same response as the first attempt, without a second effect. A row holds only the values that cannot be
// recovered from the repeated request. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <array>
#include <bitset>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/request_id.h"
#include "chat/commands/command.h"
#include "chat/model/command_result.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/account_table.h"
#include "chat/tables/insert_buffer.h"

namespace parley::chat {

// The scope within which a request id is unique. This is normally the principal's account. The exceptions
// are:
// - for CreateAccount, the new account's name;
// - for LogIn, the account that logs in;
// - for ResetPassword, the link;
// - for PostHookMessage, the hook;
// - for the operator's commands and other commands without a principal, such as CompleteLogin and
//   LogInWithSso, the value 0.
struct ResultOwner {
  std::int64_t key = 0;  // An account id, a hook id, or the hash of a name or link with the sign bit set.
  bool operator==(const ResultOwner&) const = default;
};
[[nodiscard]] ResultOwner result_owner_of(const Command& command);

// The first half of the hash of a command's session: the session that CreateAccount or LogIn opens, or else
// the principal's session. All zeros if the command has neither.
using SessionPrefix = std::array<std::uint8_t, 16>;
[[nodiscard]] SessionPrefix session_prefix_of(const Command& command);

struct StoredResult {
  ResultOwner owner;
  Position position;
  std::int64_t cluster_time_ms = 0;
  std::uint64_t digest = 0;
  Verdict verdict = Verdict::done;
  SessionPrefix session{};
  std::string details;  // The output of encode_result_details().
};

// Encodes the parts of `result` that cannot be recovered from the request.
[[nodiscard]] std::string encode_result_details(const Command& command, const CommandResult& result);
// Builds the result for a retry from the stored result and the repeated command.
[[nodiscard]] CommandResult rebuild_result(const Command& command, const StoredResult& stored,
                                           AccountTable& accounts);

// New rows are buffered in memory and inserted in batches (chat/tables/insert_buffer.h).
class StoredResultTable {
 public:
  struct Key {
    base::RequestId id;
    ResultOwner owner;
    std::int64_t cluster_time_ms = 0;
  };

  StoredResultTable(SQLite::Database& db, RowHashHints& hints);
  void flush_pending_rows();
  [[nodiscard]] std::uint64_t pending_rows_hash() const { return pending_.hash(); }
  void clear_cache();

  [[nodiscard]] std::optional<StoredResult> find(const base::RequestId& id, ResultOwner owner);
  // Like find(), but also accepts a result of another owner that was stored with the same `session`. This
  // finds the result for a caller whose session has ended, and whose account is therefore unknown.
  [[nodiscard]] std::optional<StoredResult> find_by_owner_or_session(const base::RequestId& id,
                                                                     ResultOwner owner,
                                                                     const SessionPrefix& session);
  void insert(const base::RequestId& id, StoredResult row);
  // Erases a row from SQLite, but not from `pending_`, the buffer of new rows that are not in SQLite yet.
  // `key` must therefore come from lowest(limit), which returns only rows that are in SQLite.
  void erase(const Key& key);
  // Returns the `limit` keys with the lowest request ids, in ascending order.
  [[nodiscard]] std::vector<Key> lowest(std::size_t limit);
  // Returns the key with the lowest request id. The result is cached.
  [[nodiscard]] const std::optional<Key>& lowest();

 private:
  struct Row {
    base::RequestId id;
    StoredResult stored;

    [[nodiscard]] auto columns() const {
      return std::make_tuple(to_sql_blob(id.bytes), stored.owner.key, stored.position, stored.cluster_time_ms,
                             stored.digest, static_cast<int>(stored.verdict), to_sql_blob(stored.session),
                             SqlBlob{stored.details});
    }
  };

  // Upper bounds on the request ids that have been written to SQLite. An id cannot be in SQLite in these two
  // cases, so find() then skips its query:
  // - The id is higher than `all`.
  // - The id is higher than `not_recent`, and is not in the filter `recent_id_suffixes_`.
  struct WrittenBounds {
    base::RequestId all;
    base::RequestId not_recent;  // The value of `all` when `recent_id_suffixes_` was last cleared.
  };

  [[nodiscard]] WrittenBounds& written_bounds();
  void clear_recent_ids();
  [[nodiscard]] std::vector<Key> lowest_written(std::size_t limit);

  InsertBuffer<Row> pending_;
  // A Bloom filter of the ids of the latest results (up to a few thousand), including all in `pending_`. The
  // last two bytes of a request id select one bit. If that bit is clear, the id is not among those results.
  std::bitset<1U << 16U> recent_id_suffixes_;
  std::size_t recent_id_count_ = 0;
  std::optional<base::RequestId> lowest_pending_;  // The lowest buffered id. Absent if the buffer is empty.
  std::optional<WrittenBounds> written_bounds_;    // Absent until it is first needed.
  PreparedStatement find_;
  PreparedStatement find_by_owner_or_session_;
  PreparedStatement highest_;
  PreparedStatement erase_;
  PreparedStatement lowest_;
  std::optional<Key> lowest_key_;
  bool lowest_known_ = false;
};

}  // namespace parley::chat
