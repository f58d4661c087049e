#include "chat/search/search_index.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <ranges>
#include <vector>

#include "base/hex.h"
#include "chat/model/account_names.h"
#include "chat/model/message_content.h"
#include "chat/model/text_normalization.h"
#include "chat/query/lane_merge.h"
#include "chat/query/reader_state.h"
#include "chat/search/search_shards.h"
#include "chat/search/search_words.h"

namespace parley::chat {
namespace {

// An index of another version is discarded and rebuilt. Raise the version when search_words(), the tags or
// the tables change.
constexpr const char* kIndexVersion = "4 ";
constexpr std::size_t kRowsPerFetch = 100;
constexpr std::size_t kBytesPerStep = 512UL * 1024;
constexpr std::size_t kRowsPerClear = 1'000;
constexpr std::size_t kRowsPerCheck = 5'000;  // Candidates that the exact query checks for one page.
constexpr std::size_t kRowsOfGlance = 300;    // The same limit for the unscoped query.
constexpr std::size_t kShortWordBytes = 3;    // Examples of short words are "the" and "会".
constexpr std::int32_t kMaxHits = 50;
constexpr std::chrono::seconds kLongestSearch{2};
constexpr int kStepsBetweenLooks = 100;  // In instructions of SQLite's virtual machine.

constexpr const char* kIndexTables = R"sql(
CREATE TABLE IF NOT EXISTS progress (whose TEXT PRIMARY KEY, messages INTEGER, events INTEGER);
CREATE TABLE IF NOT EXISTS deleted_account (account INTEGER PRIMARY KEY, below INTEGER);
)sql";

// How far the index has processed the state. This is the row of the `progress` table.
struct Followed {
  std::string whose;  // The index version and the cluster id.
  Position messages;  // Messages up to this position are indexed.
  Position events;    // Edits and deletions up to this position are applied.
};

// A deleted account whose direct messages with an id under `below` have not been checked yet.
struct AccountToClear {
  AccountId account;
  MessageId below;
};

// Returns a tag, which is an artificial word that is indexed with a message so that queries can filter by it.
// `kind` is 'c' for the conversation, 's' for the sender, and 'p' for a participant in a direct conversation.
// Real words never contain '_', so a query need not name the tags' column, which would halve its speed.
std::string mark(char kind, auto id) { return std::string{'_', kind} + std::to_string(id.value()); }

std::vector<std::string_view> each_of(std::string_view words) {
  std::vector<std::string_view> each;
  for (const auto word : std::views::split(words, ' ')) {
    if (!word.empty()) {
      each.emplace_back(word.begin(), word.end());
    }
  }
  return each;
}

bool is_short(std::string_view word) { return word.size() <= kShortWordBytes; }

// Returns a tag for each pair of adjacent short words, such as " __one_of __of_the". Short words are common,
// so a phrase query for them would scan most messages. Their pairs are much rarer.
std::string pairs_in(const std::vector<std::string_view>& words) {
  std::string pairs;
  std::size_t last = 0;  // The index of the previous pair's second word.
  for (std::size_t at = 1; at < words.size(); ++at) {
    if (is_short(words[at - 1]) && is_short(words[at])) {
      // Two pairs that are not adjacent must not look like one phrase, so a "_" is put between them.
      const bool seems_to_go_on = last != at - 1 && words[last] == words[at - 1];
      pairs.append(seems_to_go_on ? " _ __" : " __").append(words[at - 1]).append("_").append(words[at]);
      last = at;
    }
  }
  return pairs;
}

// Returns the FTS5 expression that matches `phrase`.
std::string match_of(const SearchQuery::Phrase& phrase) {
  if (phrase.is_beginning) {
    return '"' + phrase.words + "\"* ";
  }
  const auto words = each_of(phrase.words);
  return '"' + (words.size() > 1 && std::ranges::all_of(words, is_short) ? pairs_in(words) : phrase.words) +
         "\" ";
}

std::optional<AccountRow> person_named(Store& store, std::string_view typed) {
  return store.accounts.find_alive(fold_name(typed.substr(typed.starts_with('@') ? 1 : 0)));
}

// Returns the FTS5 expression that limits a search to the conversation named by `in` or, if `in` is empty, to
// all conversations of the caller.
base::Result<std::string> marks_of_place(Store& store, AccountId caller, const std::string& in) {
  if (in.empty()) {
    std::string marks = mark('p', caller);
    for (const Seat& seat : store.rooms.seats_of(caller, {}, kMaxMembers)) {
      marks += " OR " + mark('c', seat.room);
    }
    return marks;
  }
  if (const auto name = check_room_name(in);
      name && store.rooms.seat(store.rooms.with_key(name->key), caller)) {
    return mark('c', store.rooms.with_key(name->key));
  }
  if (const auto peer = person_named(store, in)) {
    return mark('c', store.conversations.find(pair_of(caller, peer->id)).value_or(ConversationId()));
  }
  return std::unexpected(invalid_search("in:" + in + " is none of your rooms, and nobody's name."));
}

// The two FTS5 queries for one search.
struct Match {
  std::string exact;  // Includes the filter for the conversations to search.
  // The same query without the list of the caller's conversations, each of which slows down every step. It is
  // tried first, and suffices if there are few matches or the caller can see most of them. Empty if it cannot
  // be used.
  std::string glance;
};

base::Result<Match> match_of(Store& store, AccountId caller, const SearchQuery& query) {
  std::string match;
  for (const SearchQuery::Phrase& phrase : query.phrases) {
    match += match_of(phrase);
  }
  if (!query.from.empty()) {
    const auto sender = person_named(store, query.from);
    if (!sender && fold_name(query.from) != "me") {
      return std::unexpected(invalid_search("from:" + query.from + " is no account's name."));
    }
    match += mark('s', sender ? sender->id : caller);
  }
  auto place = marks_of_place(store, caller, query.in);
  if (!place) {
    return std::unexpected(place.error());
  }
  return Match{match + (match.empty() ? "(" : " AND (") + *place + ")", query.in.empty() ? match : ""};
}

// Finds, by binary search, the id of the last message that was sent before `unix_ms`. The result is exact
// only if the send times never went backwards.
MessageId last_before(Store& store, std::int64_t unix_ms) {
  std::uint64_t low = 0;
  for (std::uint64_t high = store.row.applied.value(); low < high;) {
    const std::uint64_t middle = low + (high - low) / 2;
    const auto next = store.messages.between(Position(middle), Position(high), 1);
    if (!next.empty() && next.front().sent_at_unix_ms < unix_ms) {
      low = next.front().place.id.value();
    } else {
      high = middle;
    }
  }
  return MessageId(low);
}

// Returns the message just before or after `place` in its conversation, among those that the caller can see.
Quote neighbour(Store& store, AccountId caller, const MessagePlace& place, bool is_before) {
  LaneMerge merge(store.messages, is_before, place.id);
  if (const auto seat = store.rooms.seat(place.conversation, caller)) {
    merge.add(seat->room, {kLaneOfRoom}, seat->reads_after);
  } else if (const auto pair = store.conversations.members(place.conversation)) {
    merge.add(place.conversation, lanes_of(store, caller, *pair));
  }
  return quote_of(store, merge.empty() ? MessageId() : merge.next());
}

// Whether any account can still read the message. A direct message becomes unreadable when its recipient's
// account is deleted, which is before a sweep removes its row.
bool is_readable(Store& store, const MessagePlace& place) {
  Event event;
  return place.lane == kLaneOfRoom || address(event, store, place);
}

// Returns the index entry for a message, or nullopt if search must not find the message.
std::optional<SearchEntry> search_entry_of(Store& store, const MessageRow& row) {
  const auto details = store.details.find(row.place.id);
  if ((details && details->is_retracted) || !is_readable(store, row.place)) {
    return std::nullopt;
  }
  std::string marks = mark('c', row.place.conversation) + ' ' + mark('s', row.sender);
  if (row.place.lane != kLaneOfRoom) {
    const Pair pair = store.conversations.members(row.place.conversation).value_or(Pair());
    marks += ' ' + mark('p', pair.low) + ' ' + mark('p', pair.high);
  }
  std::string words = search_words(row.body);
  if (details) {  // Every message with files has a details row.
    for (const File& file : store.files.used_by(holder(row.place.id))) {
      words += ' ' + search_words(file.label.name);
    }
  }
  marks += pairs_in(each_of(words));
  return SearchEntry{.id = row.place.id, .words = std::move(words), .marks = std::move(marks)};
}

}  // namespace

// The open index database. Its methods throw on errors.
class SearchIndex::File {
 public:
  File(const std::string& path, std::size_t shard_bytes)
      : db_(open_for_one(path)), shards_(*db_, shard_bytes) {
    db_->exec(kIndexTables);
    truncate_wal();  // The previous process run may have ended between a purge and its checkpoint.
  }

  // Loads the index's progress. Returns false if the index must be rebuilt, because it has another version or
  // cluster, or because the state has dropped events that the index has not processed.
  bool begin_with(const StateRow& state) {
    const std::string whose = kIndexVersion + base::to_string(state.cluster_id);
    at_ = sql_.first<Followed>("SELECT whose, messages, events FROM progress")
              .value_or(Followed{.whose = whose, .events = state.applied});
    return at_.whose == whose && at_.events >= state.last_dropped_event;
  }

  Progress follow(Store& store, Scope scope) {
    const Position end = store.row.applied;
    const auto is_behind = [&] {
      return at_.events < end || (scope == Scope::everything && at_.messages < end);
    };
    if (!is_behind() && !next_account_to_clear()) {
      return Progress::complete;
    }
    SQLite::Transaction transaction(*db_);
    for (step_bytes_ = 0; is_behind() && step_bytes_ < kBytesPerStep;) {
      at_.events < end ? follow_events(store) : follow_messages(store);
    }
    // After a failed commit the state can be older than the index, and show a deleted account as alive.
    const bool may_clear = at_.events == end;
    if (may_clear) {
      clear_deleted_account(store);
    }
    sql_.change("INSERT OR REPLACE INTO progress (whose, messages, events) VALUES (?, ?, ?)", at_.whose,
                at_.messages, at_.events);
    shards_.save();
    transaction.commit();
    if (is_behind()) {
      return Progress::behind;
    }
    return may_clear && next_account_to_clear() ? Progress::clearing_up : Progress::complete;
  }

  // Updates the entries of those hits that have lost a file, and returns whether any entry changed. This
  // covers deletions whose event is still to come, and the state formats before 4, which have no such event.
  bool drop_deleted_file_names(Store& store, const std::vector<Hit>& hits) {
    if (store.row.applied < at_.events) {
      return false;  // A failed commit has rolled the state back, so its texts may be outdated.
    }
    SQLite::Transaction transaction(*db_);
    bool has_changed = false;
    for (const Hit& hit : hits) {
      const SharedDetails& details = hit.message.details;
      if (details && std::ranges::any_of(details->files, &chat::File::is_gone) &&
          update(store, hit.message.id)) {
        has_changed = true;
      }
    }
    shards_.save();
    transaction.commit();
    return has_changed;
  }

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

  // Calls `take` for the matches with an id in (above, below), newest first, until `take` returns false.
  // Throws SQLITE_INTERRUPT if the query runs for longer than kMaxSearchTime.
  void each_match(const std::string& match, MessageId above, MessageId below,
                  const std::function<bool(MessageId)>& take) {
    using Clock = std::chrono::steady_clock;
    Clock::time_point until = Clock::now() + kLongestSearch;
    const auto is_late = [](void* end) {
      return Clock::now() > *static_cast<Clock::time_point*>(end) ? 1 : 0;
    };
    sqlite3_progress_handler(db_->getHandle(), kStepsBetweenLooks, is_late, &until);
    const std::shared_ptr<sqlite3> at_the_end(
        db_->getHandle(), [](sqlite3* db) { sqlite3_progress_handler(db, 0, nullptr, nullptr); });
    shards_.each_match(match, above, below, take);
  }

 private:
  void follow_messages(Store& store) {
    const auto rows = store.messages.between(at_.messages, store.row.applied, kRowsPerFetch);
    for (const MessageRow& row : rows) {
      step_bytes_ += sizeof row + row.body.size();
      if (const auto entry = search_entry_of(store, row)) {
        shards_.append(*entry);
      }
    }
    at_.messages = rows.size() < kRowsPerFetch ? store.row.applied : Position(rows.back().place.id.value());
  }

  void follow_events(Store& store) {
    const Position from = at_.events;
    const auto records = store.events.between(from, store.row.applied, kRowsPerFetch);
    at_.events = records.size() < kRowsPerFetch ? store.row.applied : records.back().position;
    for (const EventRecord& record : records) {
      follow_event(store, record);
      if (step_bytes_ += sizeof record; step_bytes_ >= kBytesPerStep) {
        at_.events = record.position;
        break;
      }
    }
    // Deleting an account records no event if it has no undeleted peers, so check the audit log too.
    for (const AccountId account : store.audit.subjects_between(Action::deleted_account, from, at_.events)) {
      note_deleted_account(account);
    }
  }

  void follow_event(Store& store, const EventRecord& record) {
    if (const auto* const deleted = std::get_if<EventRecord::Deleted>(&record.what)) {
      std::ranges::for_each(deleted->ids, [&](MessageId id) { erase_if_unreadable(store, id); });
    } else if (std::holds_alternative<EventRecord::Gone>(record.what)) {
      note_deleted_account(record.author);  // The first state format has no audit log.
    } else if (const auto* const changed = std::get_if<EventRecord::OfMessage>(&record.what);
               changed != nullptr && changes_content(changed->change)) {
      update(store, changed->message);
    }
  }

  void note_deleted_account(AccountId account) {
    sql_.change("INSERT OR IGNORE INTO deleted_account VALUES (?, ?)", account, kLastMessageId);
  }
  std::optional<AccountToClear> next_account_to_clear() {
    return sql_.first<AccountToClear>("SELECT account, below FROM deleted_account");
  }

  // Removes one batch of the messages that became unreadable when an account was deleted. No event lists
  // these messages. They are among the account's direct messages, which the index finds by their participant
  // tag.
  void clear_deleted_account(Store& store) {
    const auto next = next_account_to_clear();
    if (!next) {
      return;
    }
    std::vector<MessageId> ids;
    shards_.each_match(mark('p', next->account), {}, next->below, [&ids](MessageId id) {
      ids.push_back(id);
      return ids.size() < kRowsPerClear;
    });
    std::ranges::for_each(ids, [&](MessageId id) { erase_if_unreadable(store, id); });
    if (ids.size() < kRowsPerClear) {
      sql_.change("DELETE FROM deleted_account WHERE account = ?", next->account);
    } else {
      sql_.change("UPDATE deleted_account SET below = ? WHERE account = ?", ids.back(), next->account);
    }
  }

  // Updates the index entry of a message from the state, if there is an entry. Returns whether it changed.
  bool update(Store& store, MessageId id) {
    const auto indexed = shards_.words_of(id);
    if (!indexed) {
      return false;
    }
    step_bytes_ += sizeof(MessageRow) + indexed->size();
    const auto row = store.messages.find(id);
    const auto entry = row ? search_entry_of(store, *row) : std::nullopt;
    if (entry && entry->words == *indexed) {
      return false;
    }
    entry ? shards_.replace(*entry) : shards_.erase(id);
    return true;
  }

  void erase_if_unreadable(Store& store, MessageId id) {
    step_bytes_ += sizeof(MessageRow);
    if (const auto place = store.messages.place(id); !place || !is_readable(store, *place)) {
      shards_.erase(id);
    }
  }

  // Old frames of the WAL contain deleted words until the file is truncated.
  void truncate_wal() { db_->exec("PRAGMA wal_checkpoint(TRUNCATE)"); }

  static constexpr StateFormat kAnyFormat = StateFormat::first;
  std::unique_ptr<SQLite::Database> db_;
  Statements sql_{*db_, kAnyFormat, kAnyFormat};
  SearchShards shards_;
  Followed at_;
  std::size_t step_bytes_ = 0;  // Estimates the work done by the current call of advance().
  MessageId purged_through_;    // The highest id that the current purge pass has covered.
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

// Runs `work` and converts its exceptions to errors. After a SQLite error that may be temporary, such as a
// full disk, the index is only closed. After a timeout it stays open, and after any other SQLite error it is
// deleted.
template <class T>
base::Result<T> SearchIndex::catching_errors(auto work) {
  StateError error;
  try {
    return work();
  } catch (const SQLite::Exception& thrown) {
    error = describe(thrown).error;
    const int code = thrown.getErrorCode() & 0xff;
    if (code == SQLITE_INTERRUPT) {
      return std::unexpected(
          invalid_search("This search takes too long. Use rarer words, or in: and after:."));
    }
    code == SQLITE_FULL || code == SQLITE_IOERR || code == SQLITE_NOMEM || code == SQLITE_BUSY ? file_.reset()
                                                                                               : discard();
  } catch (const StateFailure& thrown) {
    error = thrown.error;
    file_.reset();  // Its list of shards may describe a transaction that was rolled back.
  }
  return std::unexpected(
      base::refused(base::Code::unavailable, "SEARCH_FAILED", "This node cannot search now: " + error.what));
}

// Opens the index if necessary, replaces it if it does not fit the state, and then runs `work`.
template <class T>
base::Result<T> SearchIndex::with_file(Reader& state, auto work) {
  return catching_errors<T>([&]() -> base::Result<T> {
    Store& store = state.state_->store;
    if (!file_ && has_file()) {
      file_ = std::make_unique<File>(path_, shard_bytes_);
    }
    if (!file_ || !has_file() || !file_->begin_with(store.row)) {
      discard();
      file_ = std::make_unique<File>(path_, shard_bytes_);
      file_->begin_with(store.row);
    }
    return work(store);
  });
}

base::Result<SearchIndex::Progress> SearchIndex::follow(Reader& state, Scope scope) {
  return with_file<Progress>(state, [this, scope](Store& store) { return file_->follow(store, scope); });
}

bool SearchIndex::needs_purge() const { return file_ && file_->needs_purge(); }

base::Result<bool> SearchIndex::purge_step() {
  return catching_errors<bool>([this] { return file_ && file_->purge_step(); });
}

base::Result<Page<Hit>> SearchIndex::find(Reader& state, AccountId caller, const SearchQuery& query,
                                          const PageRequest& page) {
  return with_file<Page<Hit>>(state, [&](Store& store) {
    auto hits = find_indexed(state, caller, query, page);
    while (hits && file_->drop_deleted_file_names(store, hits->items)) {
      hits = find_indexed(state, caller, query, page);
    }
    return hits;
  });
}

base::Result<Page<Hit>> SearchIndex::find_indexed(Reader& state, AccountId caller, const SearchQuery& query,
                                                  const PageRequest& page) {
  Store& store = state.state_->store;
  const auto match = match_of(store, caller, query);
  const PageScope scope = state.state_->scope("search p" + std::to_string(caller.value()));
  const auto last = last_of_page(scope, page.page_token);
  if (!match || !last) {
    return std::unexpected(match ? bad_page_token() : match.error());
  }
  const MessageId above = query.since_unix_ms ? last_before(store, *query.since_unix_ms) : MessageId();
  MessageId below = query.before_unix_ms ? last_before(store, *query.before_unix_ms).next() : kLastMessageId;
  below = *last == 0 ? below : std::min(below, MessageId(*last));
  const std::int32_t wanted = page.page_size <= 0 ? kMaxHits : std::min(page.page_size, kMaxHits);
  Page<Hit> hits;
  // Adds the visible matches of an FTS5 query to `hits`, and lowers `below` as it goes. Returns true if it
  // stopped early, because the page is full or `max_rows` candidates have been checked.
  const auto look = [&](const std::string& words, std::size_t max_rows) {
    bool has_more = false;
    file_->each_match(words, above, below, [&](MessageId id) {
      const auto row = store.messages.find(id);
      const bool is_hit = row && sees(store, caller, row->place);
      has_more = max_rows-- == 0 || (is_hit && std::ssize(hits.items) == wanted);
      if (is_hit && !has_more) {
        hits.items.push_back({to_message(store, *row, caller), neighbour(store, caller, row->place, true),
                              neighbour(store, caller, row->place, false)});
      }
      below = id.next();
      return !has_more;
    });
    return has_more;
  };
  // Only the exact query may produce a page token. A token from the unscoped query would reveal that there
  // are matches in messages that the caller cannot see.
  if ((match->glance.empty() || look(match->glance, kRowsOfGlance)) && look(match->exact, kRowsPerCheck)) {
    hits.next_page_token = token_after(scope, below.value());
  }
  return hits;
}

}  // namespace parley::chat
