#include "chat/search/search_index.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/hex.h"
#include "chat/model/account_names.h"
#include "chat/model/message_content.h"
#include "chat/model/text_normalization.h"
#include "chat/query/lane_merge.h"
#include "chat/query/reader_state.h"
#include "chat/search/date_filter.h"
#include "chat/search/search_shards.h"
#include "chat/search/search_terms.h"
#include "chat/search/search_words.h"

namespace parley::chat {
namespace {

// An index of another version is discarded and rebuilt. Raise the version when search_words(), index_terms(),
// the tags or the tables change.
constexpr const char* kIndexVersion = "5 ";
constexpr std::size_t kRowsPerFetch = 100;
constexpr std::size_t kBytesPerStep = 512UL * 1024;
// One call of advance() stops after about kBytesPerStep bytes of work. Finding out that a message's index
// entry is unchanged is slow (one query per term), so each byte of such an entry is counted as
// kUnchangedEntryWeight bytes of work.
constexpr std::size_t kUnchangedEntryWeight = 32;
constexpr std::size_t kRowsPerClear = 1'000;
// Limits the work for one page of search results. The page ends after this many candidates from
// FtsQueries::exact, the query over the caller's conversations. A candidate is a message that the index
// returns. Two kinds of candidate count towards the limit: hits, and messages that the caller cannot see.
// The search skips a visible message whose date or text does not match, and does not count it. Only the time
// limit for a page (SearchIndex::kPageTime) bounds the work on such messages.
constexpr std::size_t kMaxExactCandidates = 5'000;
// A search first tries FtsQueries::unscoped, the query over all conversations. After this many candidates,
// counted as above, the search switches to FtsQueries::exact.
constexpr std::size_t kMaxUnscopedCandidates = 300;
// The most profiles that a from: filter examines when it looks for a display name.
constexpr std::size_t kMaxSenderCandidates = 2'000;
constexpr std::size_t kMaxSenders = 50;
constexpr std::int32_t kMaxHits = 50;

constexpr const char* kIndexTables = R"sql(
CREATE TABLE IF NOT EXISTS progress (whose TEXT PRIMARY KEY, messages INTEGER, events INTEGER);
CREATE TABLE IF NOT EXISTS deleted_account (account INTEGER PRIMARY KEY, below INTEGER);
)sql";

// How far the index has processed the state. This is the row of the `progress` table.
struct IndexProgress {
  std::string identity;  // The index version and the cluster id.
  Position messages;     // Messages up to this position are indexed.
  Position events;       // Edits and deletions up to this position are applied.
};

// A deleted account whose direct messages must be removed from the index if nobody can read them any more.
// Only the messages with an id under `below` remain to be checked.
struct AccountToClear {
  AccountId account;
  MessageId below;
};

using Tags = std::vector<std::string>;

// A tag is an artificial word that is indexed with a message, so that queries can filter by it. A tag starts
// with '_', which real words never contain.
std::string conversation_tag(auto conversation) { return "_c" + std::to_string(conversation.value()); }
std::string sender_tag(AccountId sender) { return "_s" + std::to_string(sender.value()); }
// A message in a direct conversation has this tag for each of the conversation's accounts.
std::string participant_tag(AccountId account) { return "_p" + std::to_string(account.value()); }

// Returns a tag that records how many of a message's files were already deleted when the message was indexed.
// For example, suppose that two files of a message are deleted by now. If the message's index entry lacks the
// tag "_d2", then a file was deleted after the message was indexed, and that file's name is still in the
// index.
std::string deleted_files_tag(std::size_t count) { return "_d" + std::to_string(count); }

std::optional<AccountRow> find_account_by_name(Store& store, std::string_view input) {
  return store.accounts.find_alive(fold_name(input.substr(input.starts_with('@') ? 1 : 0)));
}

// Returns the accounts whose display name is `name`. If there are none, returns the accounts whose display
// name contains the words of `name`.
std::vector<AccountId> find_by_display_name(Store& store, std::string_view name) {
  const std::string key = display_name_key(name);
  if (key.empty()) {
    return {};
  }
  const std::string words = ' ' + search_words(name) + ' ';
  std::vector<AccountId> equal;
  std::vector<AccountId> containing;
  for (const AccountId account : store.profiles.matching(key, {}, kMaxSenderCandidates)) {
    if (const ProfileRow profile = store.profiles.find(account); profile.key == key) {
      equal.push_back(account);
    } else if ((' ' + search_words(profile.display_name) + ' ').contains(words)) {
      containing.push_back(account);
    }
  }
  return equal.empty() ? containing : equal;
}

// Returns the tags of the senders that `from` names. An account name takes precedence over a display name,
// because anyone can choose any display name.
base::Result<Tags> sender_tags(Store& store, AccountId caller, const std::string& from) {
  if (const auto sender = find_account_by_name(store, from); sender || fold_name(from) == "me") {
    return Tags{sender_tag(sender ? sender->id : caller)};
  }
  const std::vector<AccountId> senders = find_by_display_name(store, from);
  if (senders.empty()) {
    return std::unexpected(
        invalid_search("from:" + from + " does not match any account name or display name."));
  }
  if (senders.size() > kMaxSenders) {
    return std::unexpected(invalid_search("from:" + from + " matches too many people. Use an account name."));
  }
  Tags tags;
  for (const AccountId sender : senders) {
    tags.push_back(sender_tag(sender));
  }
  return tags;
}

// Returns the caller's room whose name differs from `name` only in quotation marks, or none. This is needed
// because parse_search() can remove unescaped quotation marks from the room name in a search's `in:` filter.
RoomId find_room_ignoring_quotes(Store& store, AccountId caller, std::string_view name) {
  const auto key_of = [](std::string_view text) {
    return check_room_name(without_quotation_marks(text)).value_or(NormalizedName()).key;
  };
  const std::string key = key_of(name);
  for (const RoomMembership& membership : store.rooms.memberships_of(caller, {}, kNoRowLimit)) {
    if (const auto room = store.rooms.find(membership.room); room && key_of(room->name) == key) {
      return room->id;
    }
  }
  return {};
}

// Returns the tag of the conversation named by `in` or, if `in` is empty, the tags that cover all
// conversations of the caller.
base::Result<Tags> conversation_tags(Store& store, AccountId caller, const std::string& in) {
  if (in.empty()) {
    Tags tags{participant_tag(caller)};
    for (const RoomMembership& membership : store.rooms.memberships_of(caller, {}, kNoRowLimit)) {
      tags.push_back(conversation_tag(membership.room));
    }
    return tags;
  }
  // A room's name may begin with "@" too, but "@bob" means the account if there is such an account.
  const auto peer = find_account_by_name(store, in);
  if (const auto name = check_room_name(in); name && !(peer && in.starts_with('@'))) {
    if (const RoomId room = store.rooms.find_by_key_for(name->key, caller);
        store.rooms.find_membership(room, caller)) {
      return Tags{conversation_tag(room)};
    }
  }
  if (peer) {
    return Tags{
        conversation_tag(store.conversations.find(pair_of(caller, peer->id)).value_or(ConversationId()))};
  }
  if (const RoomId room = find_room_ignoring_quotes(store, caller, in); !room.is_none()) {
    return Tags{conversation_tag(room)};
  }
  return std::unexpected(
      invalid_search("in:" + in + " matches neither one of your rooms nor an account name."));
}

// The two FTS5 queries for one search.
struct FtsQueries {
  FtsQuery exact;  // Includes the filter for the conversations to search.
  // Like `exact`, but without the filter for the conversations to search. Each conversation in that filter
  // costs time, so `unscoped` is faster, and a search tries it first. But `unscoped` also matches messages
  // that the caller cannot see, and those matches count towards kMaxUnscopedCandidates. If the search reaches
  // that limit, it continues with `exact`. Nullopt if only `exact` can be used.
  std::optional<FtsQuery> unscoped;
};

base::Result<FtsQueries> to_fts_query(Store& store, AccountId caller, const SearchQuery& query) {
  FtsQuery match;
  for (const SearchQuery::Phrase& phrase : query.phrases) {
    match.add_phrase(phrase);
  }
  if (!query.from.empty()) {
    const auto senders = sender_tags(store, caller, query.from);
    if (!senders) {
      return std::unexpected(senders.error());
    }
    match.require_any(*senders);
  }
  const auto conversations = conversation_tags(store, caller, query.in);
  if (!conversations) {
    return std::unexpected(conversations.error());
  }
  FtsQueries queries{.exact = match};
  queries.exact.require_any(*conversations);
  if (query.in.empty() && !match.expression().empty()) {
    queries.unscoped = std::move(match);
  }
  return queries;
}

// Returns the message just before or after `place` in its conversation, among those that the caller can see.
Quote neighbour(Store& store, AccountId caller, const MessageLocation& place, bool is_before) {
  LaneMerge merge(store.messages, is_before, place.id);
  if (const auto membership = store.rooms.find_membership(place.conversation, caller)) {
    merge.add(membership->room, room_lanes(), membership->visible_after);
  } else if (const auto pair = store.conversations.members(place.conversation)) {
    merge.add(place.conversation, visible_lanes(store, caller, {pair->peer_of(caller), place.conversation}));
  }
  return quote_of(store, merge.empty() ? MessageId() : merge.peek());
}

// Whether the message is in a room, or is a direct message that an account can still read. Having a row in
// the state is not enough. As soon as the recipient's account is deleted, can_see() hides a direct message
// from its sender too, but the message's row stays until a later Sweep.
bool is_readable(Store& store, const MessageLocation& place) {
  Event event;
  return is_room_lane(place.lane) || set_event_audience(event, store, place);
}

// The text in which a search looks for its phrases.
struct SearchableText {
  std::string words;  // The words of the body, followed by those of the files' names.
  std::size_t deleted_files = 0;
};

// Returns nullopt if the message is retracted.
std::optional<SearchableText> searchable_text_of(Store& store, const MessageRow& row) {
  const auto details = store.details.find(row.location.id);
  if (details && details->is_retracted) {
    return std::nullopt;
  }
  SearchableText text{.words = search_words(row.body)};
  if (details) {  // Every message with files has a details row.
    for (const File& file : store.files.used_by(holder(row.location.id))) {
      text.deleted_files += file.is_deleted() ? 1 : 0;
      if (const std::string name = search_words(file.metadata.name); !name.empty()) {
        text.words.append(text.words.empty() ? "" : " ").append(name);
      }
    }
  }
  return text;
}

// Returns the index entry for a message, or nullopt if search must not find the message.
std::optional<SearchEntry> search_entry_of(Store& store, const MessageRow& row) {
  const auto text = searchable_text_of(store, row);
  if (!text || !is_readable(store, row.location)) {
    return std::nullopt;
  }
  std::string terms = index_terms(text->words);
  terms += ' ' + conversation_tag(row.location.conversation) + ' ' + sender_tag(row.sender);
  if (!is_room_lane(row.location.lane)) {
    const AccountPair pair = store.conversations.members(row.location.conversation).value_or(AccountPair());
    terms += ' ' + participant_tag(pair.low) + ' ' + participant_tag(pair.high);
  }
  if (text->deleted_files > 0) {
    terms += ' ' + deleted_files_tag(text->deleted_files);
  }
  return SearchEntry{.id = row.location.id, .terms = std::move(terms)};
}

// Maps a message's id to the number of its attached files that have been deleted.
using DeletedFileCounts = std::map<MessageId, std::size_t>;

}  // namespace

// The open index database. Its methods throw on errors.
class SearchIndex::IndexFile {
 public:
  IndexFile(const std::string& path, std::size_t shard_bytes)
      : db_(open_exclusive(path)), shards_(*db_, shard_bytes) {
    db_->exec(kIndexTables);
    // The previous process run may have ended right after a purge, and left deleted words in SQLite's WAL.
    truncate_wal();
  }

  // Loads the index's progress. Returns false if the index must be rebuilt: it has another version, it was
  // built for another cluster, or the state has dropped events that the index has not processed.
  bool load_progress(const StateRow& state) {
    const std::string identity = kIndexVersion + base::to_string(state.cluster_id);
    progress_ = sql_.first<IndexProgress>("SELECT whose, messages, events FROM progress")
                    .value_or(IndexProgress{.identity = identity, .events = state.applied});
    return progress_.identity == identity && progress_.events >= state.last_dropped_event;
  }

  Progress advance(Store& store, Scope scope) {
    const Position end = store.state_row.applied;
    // Do not index messages from a state that is behind the index. A message may have an outdated text in
    // such a state, and the index has already passed the event of the edit.
    const bool may_index_messages = scope == Scope::everything && progress_.events <= end;
    const auto is_behind = [&] {
      return progress_.events < end || (may_index_messages && progress_.messages < end);
    };
    // Searches are correct without term filters, only slower, so Scope::changes_only postpones building them.
    const auto lacks_filters = [&] { return scope == Scope::everything && shards_.lacks_filters(); };
    if (!is_behind() && !next_account_to_clear() && !lacks_filters()) {
      return Progress::complete;
    }
    SQLite::Transaction transaction(*db_);
    for (step_bytes_ = 0; is_behind() && step_bytes_ < kBytesPerStep;) {
      progress_.events < end ? apply_events(store) : index_messages(store);
    }
    // The index can be ahead of the state, for example while the node reapplies entries that state.db lost in
    // a power failure. An account that the index knows as deleted may then still exist in the state.
    // clear_deleted_account() would find that account's messages readable, and would leave them in the index
    // for good, because it checks each message only once. So call that function only after the state has
    // caught up with the index.
    const bool may_clear = progress_.events == end;
    if (may_clear) {
      clear_deleted_account(store);
    }
    if (!is_behind() && lacks_filters()) {
      shards_.add_missing_filter();
    }
    sql_.execute("INSERT OR REPLACE INTO progress (whose, messages, events) VALUES (?, ?, ?)",
                 progress_.identity, progress_.messages, progress_.events);
    shards_.save();
    transaction.commit();
    if (is_behind()) {
      return Progress::behind;
    }
    return (may_clear && next_account_to_clear()) || lacks_filters() ? Progress::cleaning_up
                                                                     : Progress::complete;
  }

  // Removes the names of deleted files from the index, by reindexing each of `messages` that was indexed
  // before one of its files was deleted. Normally the deletion records an event that updates the index, but
  // state formats before 4 have no such event.
  void drop_deleted_file_names(Store& store, const DeletedFileCounts& messages) {
    // Do not reindex while the state is behind the index (see advance()), because the messages in the state
    // may then have outdated texts.
    if (messages.empty() || store.state_row.applied < progress_.events) {
      return;
    }
    SQLite::Transaction transaction(*db_);
    for (const auto& [id, count] : messages) {
      if (!shards_.has_term(id, deleted_files_tag(count))) {
        update(store, id);
      }
    }
    shards_.save();
    transaction.commit();
  }

  // Rechecks one batch: the newest indexed messages with ids less than `below`. Looks up each message in the
  // state, and removes from the index any content that has been deleted. Returns the value of `below` for the
  // next batch, or none after the last batch.
  MessageId recheck(Store& store, MessageId below) {
    const std::vector<MessageId> ids = shards_.newest_ids(below, kRowsPerClear);
    SQLite::Transaction transaction(*db_);
    for (const MessageId id : ids) {
      erase_if_unreadable(store, id);
      if (has_lost_content(store, id)) {
        update(store, id);
      }
    }
    shards_.save();
    transaction.commit();
    return ids.size() < kRowsPerClear ? MessageId() : ids.back();
  }
  [[nodiscard]] bool is_at(Position position) const { return progress_.events == position; }

  [[nodiscard]] bool needs_purge() const { return shards_.next_dirty({}).has_value(); }

  bool purge_step() {
    if (const auto first = shards_.next_dirty(purged_through_)) {
      SQLite::Transaction transaction(*db_);
      purged_through_ = shards_.purge(*first);
      shards_.save();
      transaction.commit();
      truncate_wal();
    }
    const bool has_more = shards_.next_dirty(purged_through_).has_value();
    if (!has_more) {
      purged_through_ = {};
    }
    return has_more;
  }

  [[nodiscard]] SearchShards& shards() { return shards_; }

 private:
  void index_messages(Store& store) {
    const auto rows = store.messages.between(progress_.messages, store.state_row.applied, kRowsPerFetch);
    for (const MessageRow& row : rows) {
      step_bytes_ += sizeof row + row.body.size();
      if (const auto entry = search_entry_of(store, row)) {
        shards_.append(*entry);
      }
    }
    progress_.messages =
        rows.size() < kRowsPerFetch ? store.state_row.applied : Position(rows.back().location.id.value());
  }

  void apply_events(Store& store) {
    const Position from = progress_.events;
    const auto records = store.events.between(from, store.state_row.applied, kRowsPerFetch);
    progress_.events = records.size() < kRowsPerFetch ? store.state_row.applied : records.back().position;
    for (const EventRecord& record : records) {
      apply_event(store, record);
      if (step_bytes_ += sizeof record; step_bytes_ >= kBytesPerStep) {
        progress_.events = record.position;
        break;
      }
    }
    // The events above can miss a deleted account, because a deletion records an event only if the account
    // had a direct conversation with an account that still exists. So look in the audit log too.
    for (const AccountId account :
         store.audit.subjects_between(AuditAction::deleted_account, from, progress_.events)) {
      note_deleted_account(account);
    }
  }

  void apply_event(Store& store, const EventRecord& record) {
    if (const auto* const deleted = std::get_if<EventRecord::DeletedPayload>(&record.payload)) {
      std::ranges::for_each(deleted->ids, [&](MessageId id) { erase_if_unreadable(store, id); });
    } else if (std::holds_alternative<EventRecord::AccountDeletedPayload>(record.payload)) {
      // apply_events() also finds deleted accounts in the audit log. This event is still needed, because
      // state format 1 has no audit log, and because an erasure is logged with a different action.
      note_deleted_account(record.author);
    } else if (const auto* const changed = std::get_if<EventRecord::MessagePayload>(&record.payload);
               changed != nullptr && changes_content(changed->change)) {
      update(store, changed->message);
    }
  }

  void note_deleted_account(AccountId account) {
    sql_.execute("INSERT OR IGNORE INTO deleted_account VALUES (?, ?)", account, kMaxMessageId);
  }
  std::optional<AccountToClear> next_account_to_clear() {
    return sql_.first<AccountToClear>("SELECT account, below FROM deleted_account");
  }

  // Removes from the index one batch of the messages that became unreadable when an account was deleted. No
  // event lists these messages, so the function searches for the tag that marks all of the account's direct
  // messages, and checks each match.
  void clear_deleted_account(Store& store) {
    const auto next = next_account_to_clear();
    if (!next) {
      return;
    }
    std::vector<MessageId> ids;
    FtsQuery query;
    query.require_any({participant_tag(next->account)});
    shards_.for_each_match(query, {}, next->below, [&ids](MessageId id) {
      ids.push_back(id);
      return ids.size() < kRowsPerClear;
    });
    std::ranges::for_each(ids, [&](MessageId id) { erase_if_unreadable(store, id); });
    if (ids.size() < kRowsPerClear) {
      sql_.execute("DELETE FROM deleted_account WHERE account = ?", next->account);
    } else {
      sql_.execute("UPDATE deleted_account SET below = ? WHERE account = ?", ids.back(), next->account);
    }
  }

  [[nodiscard]] bool is_indexed(MessageId id) const { return id.value() <= progress_.messages.value(); }

  // If the message has been indexed, rewrites its index entry to match the message's current row, or erases
  // the entry if the message is no longer searchable.
  void update(Store& store, MessageId id) {
    if (!is_indexed(id)) {
      return;
    }
    const auto row = store.messages.find(id);
    step_bytes_ += sizeof(MessageRow) + (row ? row->body.size() : 0);
    const auto entry = row ? search_entry_of(store, *row) : std::nullopt;
    if (!entry) {
      shards_.erase(id);
    } else if (!shards_.replace(*entry)) {
      step_bytes_ += kUnchangedEntryWeight * entry->terms.size();
    }
  }

  // Whether the message was retracted, or one of its files was deleted, since the message was indexed.
  bool has_lost_content(Store& store, MessageId id) {
    const auto details = store.details.find(id);
    if (!details) {
      return false;
    }
    const auto deleted_files =
        static_cast<std::size_t>(std::ranges::count_if(store.files.used_by(holder(id)), &File::is_deleted));
    return details->is_retracted ||
           (deleted_files > 0 && !shards_.has_term(id, deleted_files_tag(deleted_files)));
  }

  void erase_if_unreadable(Store& store, MessageId id) {
    if (!is_indexed(id)) {
      return;
    }
    step_bytes_ += sizeof(MessageRow);
    if (const auto place = store.messages.location(id); !place || !is_readable(store, *place)) {
      shards_.erase(id);
    }
  }

  // Empties SQLite's WAL, whose old frames still contain deleted words.
  void truncate_wal() { db_->exec("PRAGMA wal_checkpoint(TRUNCATE)"); }

  static constexpr StateFormat kAnyFormat = StateFormat::v1;
  std::unique_ptr<SQLite::Database> db_;
  Statements sql_{*db_, kAnyFormat, kAnyFormat};
  SearchShards shards_;
  IndexProgress progress_;
  std::size_t step_bytes_ = 0;  // Estimates the work done by the current call of advance().
  // Successive calls of purge_step() purge the dirty shards in order of message id. This is the highest id
  // that those calls have covered. It returns to zero when no dirty shard remains above it.
  MessageId purged_through_;
};

SearchIndex::SearchIndex(std::string path, std::size_t shard_bytes)
    : path_(std::move(path)), shard_bytes_(shard_bytes) {}
SearchIndex::~SearchIndex() = default;

bool SearchIndex::has_file() const { return path_.empty() || ::access(path_.c_str(), F_OK) == 0; }

void SearchIndex::discard() {
  file_.reset();
  if (!path_.empty()) {
    remove_file({.path = path_});
    remove_file({.path = path_ + "-wal"});
  }
}

// Runs `work` and converts its exceptions to errors. What happens to the index depends on the error:
// - After a SQLite error that may be temporary, such as a full disk, the index is closed but kept.
// - After any other SQLite error, the index is deleted, and is rebuilt later.
template <class T>
base::Result<T> SearchIndex::catching_errors(auto work) {
  StateError error;
  try {
    return work();
  } catch (const SQLite::Exception& exception) {
    error = to_failure(exception).error;
    const int code = exception.getErrorCode() & 0xff;
    if (code == SQLITE_FULL || code == SQLITE_IOERR || code == SQLITE_NOMEM || code == SQLITE_BUSY) {
      file_.reset();
    } else {
      discard();
      return std::unexpected(base::refused(base::Code::unavailable, "SEARCH_FAILED",
                                           "This node has deleted its search index after an error, and "
                                           "rebuilds the index automatically. The error was: " +
                                               error.what));
    }
  } catch (const StateException& exception) {
    error = exception.error;
    // Close the index, because its list of shards in memory may reflect a transaction that was rolled back.
    file_.reset();
  }
  return std::unexpected(
      base::refused(base::Code::unavailable, "SEARCH_FAILED", "This node cannot search now: " + error.what));
}

// Opens the index if necessary, and then runs `work`. If load_progress() finds that the index cannot be
// brought up to date with the state, this function replaces the index with an empty one before it runs
// `work`.
template <class T>
base::Result<T> SearchIndex::with_file(Reader& reader, auto work) {
  auto result = catching_errors<T>([&]() -> base::Result<T> {
    Store& store = reader.state_->store;
    if (!file_ && has_file()) {
      file_ = std::make_unique<IndexFile>(path_, shard_bytes_);
    }
    if (!file_ || !has_file() || !file_->load_progress(store.state_row)) {
      discard();
      file_ = std::make_unique<IndexFile>(path_, shard_bytes_);
      file_->load_progress(store.state_row);
    }
    return work(store);
  });
  // If the read snapshot has ended, the disk error was in the state and not in the index. Report the error as
  // STATE_UNREADABLE instead of SEARCH_FAILED.
  if (!reader.has_snapshot()) {
    return std::unexpected(state_unreadable("a disk error has interrupted the search"));
  }
  return result;
}

base::Result<SearchIndex::Progress> SearchIndex::advance(Reader& reader, Scope scope) {
  return with_file<Progress>(reader, [this, scope](Store& store) {
    const Progress progress = file_->advance(store, scope);
    // A recheck (see begin_recheck()) erases the indexed messages that the state does not have. Run its next
    // batch only if the index has no other work and is at the same position as the state. The state can be
    // behind the index, for example after a power failure, and the recheck would then mistake the newest
    // indexed messages for deleted messages.
    if (progress != Progress::complete || recheck_below_.is_none() ||
        !file_->is_at(store.state_row.applied)) {
      return progress;
    }
    recheck_below_ = file_->recheck(store, recheck_below_);
    return recheck_below_.is_none() ? Progress::complete : Progress::cleaning_up;
  });
}

void SearchIndex::begin_recheck() { recheck_below_ = kMaxMessageId; }

bool SearchIndex::needs_purge() const { return file_ && file_->needs_purge(); }

base::Result<bool> SearchIndex::purge_step() {
  return catching_errors<bool>([this] { return file_ && file_->purge_step(); });
}

base::Result<Page<SearchHit>> SearchIndex::find(Reader& reader, AccountId caller, const SearchQuery& query,
                                                const PageRequest& page,
                                                std::chrono::milliseconds page_time) {
  return with_file<Page<SearchHit>>(
      reader, [&](Store&) { return find_indexed(reader, caller, query, page, page_time); });
}

base::Result<Page<SearchHit>> SearchIndex::find_indexed(Reader& reader, AccountId caller,
                                                        const SearchQuery& query, const PageRequest& page,
                                                        std::chrono::milliseconds page_time) {
  const auto deadline = std::chrono::steady_clock::now() + page_time;
  Store& store = reader.state_->store;
  const auto match = to_fts_query(store, caller, query);
  const PageScope scope = reader.state_->scope("search p" + std::to_string(caller.value()));
  const auto last = decode_id_page_token(scope, page.page_token);
  if (!match || !last) {
    return std::unexpected(match ? bad_page_token() : match.error());
  }
  const DateFilter dates(store, query);
  MessageId below = *last == 0 ? dates.below() : std::min(dates.below(), MessageId(*last));
  const std::int32_t max_hits = page.page_size <= 0 ? kMaxHits : std::min(page.page_size, kMaxHits);
  Page<SearchHit> hits;
  DeletedFileCounts with_deleted_files;
  const TextMatcher matcher(query.phrases);
  const auto has_matching_text = [&](const MessageRow& row) {
    const auto text = searchable_text_of(store, row);
    if (text && text->deleted_files > 0 && with_deleted_files.size() < kRowsPerClear) {
      with_deleted_files.emplace(row.location.id, text->deleted_files);
    }
    return text && matcher.matches(text->words);
  };
  // Runs an FTS5 query, and adds each candidate to `hits` if the caller may see it and its text matches,
  // newest first. Lowers `below`, the exclusive upper bound on message ids, so that the next query or page
  // continues from there. Returns true if the search stopped early: at a full page, after `max_rows`
  // candidates, or at the deadline.
  const auto collect_hits = [&](const FtsQuery& fts_query, std::size_t max_rows) {
    bool has_more = false;
    // Records that the search has covered all ids from `id` upwards, and returns whether time remains. The
    // search checks the deadline only in this lambda, and only after lowering `below`. So a page that runs
    // out of time has always made some progress.
    const auto continue_below = [&](MessageId id) {
      below = id;
      has_more = std::chrono::steady_clock::now() >= deadline;
      return !has_more;
    };
    const auto check_candidate = [&](MessageId id) {
      const auto row = store.messages.find(id);
      const bool is_visible = row && can_see(store, caller, row->location);
      if (is_visible && !(dates.matches(*row) && has_matching_text(*row))) {
        return continue_below(id);  // Skip this candidate without counting it towards `max_rows`.
      }
      if (max_rows-- == 0 || (is_visible && std::ssize(hits.items) == max_hits)) {
        below = id.next();
        has_more = true;
        return false;
      }
      if (is_visible) {
        hits.items.push_back({to_message(store, *row, caller), neighbour(store, caller, row->location, true),
                              neighbour(store, caller, row->location, false)});
      }
      return continue_below(id);
    };
    file_->shards().for_each_match(fts_query, dates.above(), below, check_candidate, continue_below);
    return has_more;
  };
  // Only the exact query may produce a page token. A token from the unscoped query would reveal that there
  // are matches in messages that the caller cannot see.
  if ((!match->unscoped || collect_hits(*match->unscoped, kMaxUnscopedCandidates)) &&
      collect_hits(match->exact, kMaxExactCandidates)) {
    hits.next_page_token = make_id_page_token(scope, below.value());
  }
  file_->drop_deleted_file_names(store, with_deleted_files);
  return hits;
}

}  // namespace parley::chat
