#include "chat/tables/stored_result_table.h"

#include <sodium.h>

#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "base/limits.h"
#include "base/little_endian.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {
namespace {

std::int64_t hash_of_name(const std::string& name) {
  std::array<char, crypto_generichash_BYTES_MIN> hash{};
  const int failed =
      crypto_generichash(reinterpret_cast<unsigned char*>(hash.data()), hash.size(),
                         reinterpret_cast<const unsigned char*>(name.data()), name.size(), nullptr, 0);
  base::ensure(failed == 0, "BLAKE2b hashing must not fail");
  const auto value = base::read_le<std::uint64_t>({hash.data(), hash.size()}, 0);
  return static_cast<std::int64_t>(value | (std::uint64_t{1} << 63));
}

SessionPrefix first_half(const SessionHash& hash) {
  SessionPrefix prefix{};
  std::copy_n(hash.bytes.begin(), prefix.size(), prefix.begin());
  return prefix;
}

std::uint64_t as_unsigned(std::int64_t value) { return static_cast<std::uint64_t>(value); }

const std::vector<MessageId>* message_ids_of(const Command& command) {
  if (const auto* mark = std::get_if<MarkRead>(&command)) {
    return &mark->message_ids;
  }
  const auto* erase = std::get_if<DeleteMessages>(&command);
  return erase != nullptr ? &erase->message_ids : nullptr;
}

// Returns a bitmap with one bit for each id in `requested`, which is set if the id is also in `applied`. Both
// lists must be in the order of the request.
std::string to_bitmap(const std::vector<MessageId>& requested, const std::vector<MessageId>& applied) {
  std::string bits((requested.size() + 7) / 8, '\0');
  std::size_t next = 0;
  for (std::size_t i = 0; i < requested.size() && next < applied.size(); ++i) {
    if (requested[i] == applied[next]) {
      bits[i / 8] = static_cast<char>(static_cast<unsigned char>(bits[i / 8]) | (1U << (i % 8)));
      ++next;
    }
  }
  return bits;
}

std::vector<MessageId> from_bitmap(const std::vector<MessageId>& requested, std::string_view bits) {
  std::vector<MessageId> ids;
  for (std::size_t i = 0; i < requested.size() && i / 8 < bits.size(); ++i) {
    if ((static_cast<unsigned char>(bits[i / 8]) & (1U << (i % 8))) != 0) {
      ids.push_back(requested[i]);
    }
  }
  return ids;
}

// Whether the command can open a session for an account that the command itself does not name.
bool opens_session_indirectly(const Command& command) {
  return std::holds_alternative<CompleteLogin>(command) || std::holds_alternative<LogInWithSso>(command) ||
         std::holds_alternative<AddSecondFactor>(command);
}

void rebuild_account(CommandResult& result, const StoredResult& stored, AccountTable& accounts) {
  if (const auto row = accounts.find(result.account)) {
    result.account_name = row->name;
    result.created_at_unix_ms = row->created_at_unix_ms;
  }
  ByteReader details(stored.details);
  result.session_expires_at_unix_ms =
      static_cast<std::int64_t>(details.take<std::uint64_t>()) + base::kSessionLifetime_ms;
}

void rebuild_message(CommandResult& result, const SendMessage& send, const StoredResult& stored,
                     AccountTable& accounts) {
  ByteReader details(stored.details);
  Message& message = result.message;
  message.id = MessageId(stored.position.value());
  message.conversation = ConversationId(details.take<std::uint64_t>());
  message.recipient = AccountId(details.take<std::uint64_t>());
  message.sent_at_unix_ms = static_cast<std::int64_t>(details.take<std::uint64_t>());
  message.sender = result.account;
  if (const auto sender = accounts.find(message.sender)) {
    message.sender_name = sender->name;
  }
  message.recipient_name = send.recipient;
  message.body = send.body;
  message.read = message.sender == message.recipient;
  message.request_id = base::to_string(send.request.id);
}

}  // namespace

ResultOwner result_owner_of(const Command& command) {
  if (const auto* create = std::get_if<CreateAccount>(&command)) {
    return {hash_of_name(create->name)};
  }
  if (const auto* log_in = std::get_if<LogIn>(&command)) {
    return {static_cast<std::int64_t>(log_in->account.value())};
  }
  if (const auto* reset = std::get_if<ResetPassword>(&command)) {
    return {hash_of_name({reset->link.bytes.begin(), reset->link.bytes.end()})};
  }
  if (const auto* post = std::get_if<PostHookMessage>(&command)) {
    return {static_cast<std::int64_t>(post->hook.value())};
  }
  const Principal* principal = principal_of(command);
  return {principal != nullptr ? static_cast<std::int64_t>(principal->account.value()) : 0};
}

SessionPrefix session_prefix_of(const Command& command) {
  if (const auto* create = std::get_if<CreateAccount>(&command)) {
    return first_half(create->session);
  }
  if (const auto* log_in = std::get_if<LogIn>(&command)) {
    return first_half(log_in->session);
  }
  const Principal* principal = principal_of(command);
  return principal != nullptr ? first_half(principal->session) : SessionPrefix{};
}

std::string encode_result_details(const Command& command, const CommandResult& result) {
  std::string details;
  if (result.verdict != Verdict::done) {
    return details;
  }
  if (std::holds_alternative<CreateAccount>(command) || std::holds_alternative<LogIn>(command) ||
      std::holds_alternative<MakeLink>(command)) {
    base::append_le(details, as_unsigned(result.session_expires_at_unix_ms - base::kSessionLifetime_ms));
  } else if (std::holds_alternative<SendMessage>(command)) {
    details.reserve(3 * sizeof(std::uint64_t));
    base::append_le(details, result.message.conversation.value());
    base::append_le(details, result.message.recipient.value());
    base::append_le(details, as_unsigned(result.message.sent_at_unix_ms));
  } else if (const auto* requested = message_ids_of(command)) {
    details = to_bitmap(*requested, result.message_ids);
  } else if (opens_session_indirectly(command)) {
    base::append_le(details, as_unsigned(result.session_expires_at_unix_ms - base::kSessionLifetime_ms));
    base::append_le(details, result.account.value());
  } else if (std::holds_alternative<OpenGroup>(command)) {
    base::append_le(details, result.room.value());
  } else if (std::holds_alternative<MarkActivityRead>(command)) {
    details.push_back(static_cast<char>(result.has_more));
  }
  return details;
}

CommandResult rebuild_result(const Command& command, const StoredResult& stored, AccountTable& accounts) {
  CommandResult result;
  result.verdict = stored.verdict;
  result.position = stored.position;
  result.is_retry = true;
  if (stored.verdict != Verdict::done) {
    return result;
  }
  result.account = AccountId(as_unsigned(stored.owner.key));
  if (std::holds_alternative<CreateAccount>(command)) {
    result.account = AccountId(stored.position.value());
    rebuild_account(result, stored, accounts);
    // The client may have retried its CreateAccount. Each attempt carries a new token, but only the first
    // attempt's token has a session.
    // - If the stored session matches this command's token, the same attempt was proposed twice, and succeeds
    //   again.
    // - Otherwise this command is a different attempt, and its token has no session. The verdict
    //   `created_by_earlier_attempt` signals that the node must still open a session for the client.
    if (stored.session != session_prefix_of(command)) {
      result.verdict = Verdict::created_by_earlier_attempt;
    }
  } else if (std::holds_alternative<ResetPassword>(command) ||
             std::holds_alternative<PostHookMessage>(command)) {
    // `result.account` was set from `stored.owner` above, but for these commands `stored.owner` identifies a
    // link or a hook, not an account.
    result.account = {};
  } else if (std::holds_alternative<LogIn>(command) || std::holds_alternative<MakeLink>(command)) {
    rebuild_account(result, stored, accounts);
  } else if (const auto* send = std::get_if<SendMessage>(&command)) {
    rebuild_message(result, *send, stored, accounts);
  } else if (const auto* requested = message_ids_of(command)) {
    result.message_ids = from_bitmap(*requested, stored.details);
  } else if (opens_session_indirectly(command)) {
    ByteReader details(stored.details);
    (void)details.take<std::uint64_t>();  // Skips the session's expiry, which rebuild_account() reads.
    result.account = AccountId(details.take<std::uint64_t>());
    rebuild_account(result, stored, accounts);
  } else if (std::holds_alternative<OpenGroup>(command)) {
    result.room = RoomId(ByteReader(stored.details).take<std::uint64_t>());
  } else if (std::holds_alternative<MarkActivityRead>(command)) {
    result.has_more = ByteReader(stored.details).take<std::uint8_t>() != 0;
  }
  return result;
}

StoredResultTable::StoredResultTable(SQLite::Database& db, RowHashHints& hints)
    : pending_(db, hints, ReplicatedTable::result, "result"),
      find_(db,
            "SELECT owner, position, cluster_time_ms, digest, verdict, session, details FROM result "
            "WHERE request_id = ? AND owner = ?"),
      find_by_owner_or_session_(
          db,
          "SELECT owner, position, cluster_time_ms, digest, verdict, session, details FROM result "
          "WHERE request_id = ?1 AND (owner = ?2 OR session = ?3) "
          "ORDER BY owner = ?2 DESC, owner LIMIT 1"),
      highest_(db, "SELECT request_id FROM result ORDER BY request_id DESC LIMIT 1"),
      erase_(db, "DELETE FROM result WHERE request_id = ? AND owner = ?"),
      lowest_(db,
              "SELECT request_id, owner, cluster_time_ms FROM result ORDER BY request_id, owner LIMIT ?") {}

namespace {

// The Bloom filter `recent_id_suffixes_` is cleared once it holds this many ids. With this many ids, its
// false positive rate is about 6%.
constexpr std::size_t kMaxRecentIds = 4'096;

std::size_t id_suffix(const base::RequestId& id) { return std::size_t{id.bytes[14]} << 8U | id.bytes[15]; }

StoredResult read_result(const StatementRun& run) {
  StoredResult row;
  row.owner = {run.integer(0)};
  row.position = run.id<Position>(1);
  row.cluster_time_ms = run.integer(2);
  row.digest = run.unsigned_integer(3);
  row.verdict = static_cast<Verdict>(run.integer(4));
  row.session = run.array<SessionPrefix>(5);
  row.details = run.text(6);
  return row;
}

}  // namespace

void StoredResultTable::flush_pending_rows() {
  if (!lowest_pending_) {
    return;
  }
  // Insert in id order, because SQLite is fastest when each key belongs at the end of the B-tree.
  pending_.sort(&Row::id);
  WrittenBounds& bounds = written_bounds();
  bounds.all = std::max(bounds.all, pending_.rows().back().id);
  pending_.flush();
  lowest_pending_.reset();
  if (recent_id_count_ >= kMaxRecentIds) {
    clear_recent_ids();
    bounds.not_recent = bounds.all;
  }
}

void StoredResultTable::clear_cache() {
  pending_.discard();
  clear_recent_ids();
  lowest_pending_.reset();
  written_bounds_.reset();
  lowest_known_ = false;
}

void StoredResultTable::clear_recent_ids() {
  if (std::exchange(recent_id_count_, 0) > 0) {
    recent_id_suffixes_.reset();
  }
}

StoredResultTable::WrittenBounds& StoredResultTable::written_bounds() {
  if (!written_bounds_) {
    StatementRun run(highest_);
    base::RequestId highest;
    if (run.step()) {
      highest.bytes = run.array<decltype(highest.bytes)>(0);
    }
    written_bounds_ = {.all = highest, .not_recent = highest};
  }
  return *written_bounds_;
}

// Returns the request's stored result, if any. For a new id, two checks in memory usually make the SQL query
// unnecessary:
// - The Bloom filter `recent_id_suffixes_` shows that the id is not one of the recently stored ids.
// - A comparison with `not_recent`, an upper bound on all other stored ids, shows that the id is not one of
//   those either. A new id is usually above that bound, because request ids begin with a timestamp.
std::optional<StoredResult> StoredResultTable::find(const base::RequestId& id, ResultOwner owner) {
  const bool may_be_recent = recent_id_suffixes_.test(id_suffix(id));
  if (may_be_recent) {
    for (const Row& row : pending_.rows()) {
      if (row.id == id && row.stored.owner == owner) {
        return row.stored;
      }
    }
  }
  if (const WrittenBounds& bounds = written_bounds(); id > (may_be_recent ? bounds.all : bounds.not_recent)) {
    return std::nullopt;
  }
  StatementRun run(find_, to_sql_blob(id.bytes), owner.key);
  return run.step() ? std::optional(read_result(run)) : std::nullopt;
}

std::optional<StoredResult> StoredResultTable::find_by_owner_or_session(const base::RequestId& id,
                                                                        ResultOwner owner,
                                                                        const SessionPrefix& session) {
  flush_pending_rows();
  StatementRun run(find_by_owner_or_session_, to_sql_blob(id.bytes), owner.key, to_sql_blob(session));
  return run.step() ? std::optional(read_result(run)) : std::nullopt;
}

void StoredResultTable::insert(const base::RequestId& id, StoredResult row) {
  if (lowest_known_ && (!lowest_key_ || id < lowest_key_->id ||
                        (id == lowest_key_->id && row.owner.key < lowest_key_->owner.key))) {
    lowest_key_ = Key{.id = id, .owner = row.owner, .cluster_time_ms = row.cluster_time_ms};
  }
  recent_id_suffixes_.set(id_suffix(id));
  ++recent_id_count_;
  lowest_pending_ = std::min(lowest_pending_.value_or(id), id);
  pending_.add({.id = id, .stored = std::move(row)});
  if (pending_.is_full()) {
    flush_pending_rows();
  }
}

void StoredResultTable::erase(const Key& key) {
  lowest_known_ = false;
  StatementRun(erase_, to_sql_blob(key.id.bytes), key.owner.key).execute();
}

// Returns the keys of the `limit` stored results with the lowest request ids.
//
// Once the table is full, this function is called for each new stored result, to find an old one to delete.
// Flushing the buffered rows to SQLite in each call would defeat the batching. So the function flushes them
// only if a buffered row could be among the `limit` lowest.
std::vector<StoredResultTable::Key> StoredResultTable::lowest(std::size_t limit) {
  std::vector<Key> keys = lowest_written(limit);
  if (lowest_pending_ && limit > 0 && (keys.size() < limit || keys.back().id >= *lowest_pending_)) {
    flush_pending_rows();
    keys = lowest_written(limit);
  }
  return keys;
}

std::vector<StoredResultTable::Key> StoredResultTable::lowest_written(std::size_t limit) {
  std::vector<Key> keys;
  StatementRun run(lowest_, static_cast<std::int64_t>(limit));
  while (run.step()) {
    keys.push_back({.id = {.bytes = run.array<decltype(base::RequestId::bytes)>(0)},
                    .owner = {run.integer(1)},
                    .cluster_time_ms = run.integer(2)});
  }
  return keys;
}

const std::optional<StoredResultTable::Key>& StoredResultTable::lowest() {
  if (!lowest_known_) {
    const auto keys = lowest(1);
    lowest_key_ = keys.empty() ? std::nullopt : std::optional(keys.front());
    lowest_known_ = true;
  }
  return lowest_key_;
}

}  // namespace parley::chat
