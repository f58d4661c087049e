#include "chat/search_index.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <vector>

#include "base/hex.h"
#include "chat/folding.h"
#include "chat/lane_merge.h"
#include "chat/names.h"
#include "chat/reader_state.h"

namespace parley::chat {
namespace {

constexpr const char* kIndexVersion = "3 ";  // with words_of() and the marks
constexpr std::size_t kRowsPerFetch = 100;
constexpr std::size_t kBytesPerStep = 512UL * 1024;
constexpr std::size_t kRowsPerCheck = 5'000;  // also of one page's candidates
constexpr std::size_t kRowsOfGlance = 300;
constexpr std::size_t kShortWordBytes = 3;  // "the", "会"
constexpr std::int32_t kMaxHits = 50;
constexpr std::chrono::seconds kLongestSearch{2};
constexpr int kStepsBetweenLooks = 100;

constexpr const char* kIndexTables = R"sql(
CREATE TABLE IF NOT EXISTS progress (whose TEXT PRIMARY KEY, messages INTEGER, events INTEGER, clears_after INTEGER);
CREATE VIRTUAL TABLE IF NOT EXISTS said USING fts5 (
  words, marks, tokenize = "ascii tokenchars '_'", columnsize = 0, prefix = 3);
)sql";

struct Followed {
  std::string whose;
  Position messages;
  Position events;
  MessageId clears_after = kLastMessageId;  // rows above it may be of messages that have gone with an account
};

// Conversation, sender or party as a word, so that one query finds only what concerns the asker. No word of a
// text has a _: so a query need not name columns, which would halve its speed.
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

// Short words are the common ones, and a phrase of them would walk through most messages. So each two that
// stand side by side are a word too, which is rarer: " __one_of __of_the".
std::string pairs_in(const std::vector<std::string_view>& words) {
  std::string pairs;
  std::size_t last = 0;  // the second word of the pair before
  for (std::size_t at = 1; at < words.size(); ++at) {
    if (is_short(words[at - 1]) && is_short(words[at])) {
      const bool seems_to_go_on = last != at - 1 && words[last] == words[at - 1];
      pairs.append(seems_to_go_on ? " _ __" : " __").append(words[at - 1]).append("_").append(words[at]);
      last = at;
    }
  }
  return pairs;
}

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

struct Match {
  std::string exact;
  // Without the asker's rooms, each of which slows every step. Enough where few match, or where the asker
  // sees most. Empty: of no use.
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
  // All words of a longer beginning are gathered anew for each query.
  const bool has_beginning = std::ranges::any_of(query.phrases, &SearchQuery::Phrase::is_beginning);
  return Match{match + (match.empty() ? "(" : " AND (") + *place + ")",
               query.in.empty() && !has_beginning ? match : ""};
}

// The ids up to it were sent earlier, as far as the clocks did not go back.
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

Quote neighbour(Store& store, AccountId caller, const MessagePlace& place, bool is_before) {
  LaneMerge merge(store.messages, is_before, place.id);
  if (const auto seat = store.rooms.seat(place.conversation, caller)) {
    merge.add(seat->room, {kLaneOfRoom}, seat->reads_after);
  } else if (const auto pair = store.conversations.members(place.conversation)) {
    merge.add(place.conversation, lanes_of(store, caller, *pair));
  }
  return quote_of(store, merge.empty() ? MessageId() : merge.next());
}

}  // namespace

class SearchIndex::File {
 public:
  explicit File(const std::string& path) : db_(open_for_one(path)) { db_->exec(kIndexTables); }

  // False: it is of no use for this state.
  bool begin_with(const StateRow& state) {
    const std::string whose = kIndexVersion + base::to_string(state.cluster_id);
    at_ = sql_.first<Followed>("SELECT * FROM progress")
              .value_or(Followed{.whose = whose, .events = state.applied});
    return at_.whose == whose && at_.events >= state.last_dropped_event;
  }

  Progress follow(Store& store) {
    const Position end = store.row.applied;
    const auto is_behind = [&] { return at_.messages < end || at_.events < end; };
    if (!is_behind() && at_.clears_after == kLastMessageId) {
      return Progress::complete;
    }
    SQLite::Transaction transaction(*db_);
    for (step_bytes_ = 0; is_behind() && step_bytes_ < kBytesPerStep;) {
      at_.events < end ? follow_events(store) : follow_messages(store);
    }
    const bool may_clear = !is_behind() && !store.accounts.has_deletions();
    if (may_clear) {
      clear_some(store);
    }
    sql_.change("INSERT OR REPLACE INTO progress VALUES (?, ?, ?, ?)", at_.whose, at_.messages, at_.events,
                at_.clears_after);
    transaction.commit();
    if (is_behind()) {
      return Progress::behind;
    }
    return may_clear && at_.clears_after != kLastMessageId ? Progress::clearing_up : Progress::complete;
  }

  // Newest first, until `take` says that it has enough.
  void each_match(const std::string& match, MessageId above, MessageId below, auto take) {
    using Clock = std::chrono::steady_clock;
    Clock::time_point until = Clock::now() + kLongestSearch;
    const auto is_late = [](void* end) {
      return Clock::now() > *static_cast<Clock::time_point*>(end) ? 1 : 0;
    };
    sqlite3_progress_handler(db_->getHandle(), kStepsBetweenLooks, is_late, &until);
    const std::shared_ptr<sqlite3> at_the_end(
        db_->getHandle(), [](sqlite3* db) { sqlite3_progress_handler(db, 0, nullptr, nullptr); });
    for (Run run(matches_, match, above, below); run.step() && take(run.id<MessageId>(0));) {
    }
  }

 private:
  void follow_messages(Store& store) {
    const auto rows = store.messages.between(at_.messages, store.row.applied, kRowsPerFetch);
    for (const MessageRow& row : rows) {
      add(store, row);
    }
    at_.messages = rows.size() < kRowsPerFetch ? store.row.applied : Position(rows.back().place.id.value());
  }

  void follow_events(Store& store) {
    const Position from = at_.events;
    const auto records = store.events.between(from, store.row.applied, kRowsPerFetch);
    at_.events = records.size() < kRowsPerFetch ? store.row.applied : records.back().position;
    for (const EventRecord& record : records) {
      if (const auto* const deleted = std::get_if<EventRecord::Deleted>(&record.what)) {
        std::ranges::for_each(deleted->ids, [&](MessageId id) { erase_if_gone(store, id); });
      } else if (const auto* const changed = std::get_if<EventRecord::OfMessage>(&record.what);
                 changed != nullptr && changed->change <= MessageChange::retract && erase(changed->message)) {
        if (const auto row = store.messages.find(changed->message)) {
          add(store, *row);
        }
      }
      if (step_bytes_ += sizeof record; step_bytes_ >= kBytesPerStep) {
        at_.events = record.position;
        break;
      }
    }
    if (store.audit.has_between(Action::deleted_account, from, at_.events)) {
      at_.clears_after = {};
    }
  }

  // No event tells which messages went with an account.
  void clear_some(Store& store) {
    const auto ids = sql_.all<MessageId>("SELECT rowid FROM said WHERE rowid > ? ORDER BY rowid LIMIT ?",
                                         at_.clears_after, kRowsPerCheck);
    std::ranges::for_each(ids, [&](MessageId id) { erase_if_gone(store, id); });
    at_.clears_after = ids.size() < kRowsPerCheck ? kLastMessageId : ids.back();
  }

  void add(Store& store, const MessageRow& row) {
    step_bytes_ += sizeof row + row.body.size();
    std::string marks = mark('c', row.place.conversation) + ' ' + mark('s', row.sender);
    if (row.place.lane != kLaneOfRoom) {
      const Pair pair = store.conversations.members(row.place.conversation).value_or(Pair());
      marks += ' ' + mark('p', pair.low) + ' ' + mark('p', pair.high);
      if (!store.is_alive(recipient_in(pair, row.place.lane))) {
        return;
      }
    }
    const auto details = store.details.find(row.place.id);
    if (details && details->is_retracted) {
      return;
    }
    std::string words = words_of(row.body);
    if (details) {  // every message with files has some
      for (const chat::File& file : store.files.used_by(holder(row.place.id))) {
        words += ' ' + words_of(file.label.name);
      }
    }
    sql_.change("INSERT INTO said (rowid, words, marks) VALUES (?, ?, ?)", row.place.id, words,
                marks + pairs_in(each_of(words)));
  }
  bool erase(MessageId id) {
    step_bytes_ += sizeof(MessageRow);
    return sql_.change("DELETE FROM said WHERE rowid = ?", id) > 0;
  }
  // A state that was taken back has not got there yet.
  void erase_if_gone(Store& store, MessageId id) {
    if (id.value() <= store.row.applied.value() && !store.messages.place(id)) {
      erase(id);
    }
  }

  static constexpr StateFormat kAnyFormat = StateFormat::first;
  std::unique_ptr<SQLite::Database> db_;
  Statements sql_{*db_, kAnyFormat, kAnyFormat};
  Prepared matches_{
      *db_, "SELECT rowid FROM said WHERE said MATCH ? AND rowid > ? AND rowid < ? ORDER BY rowid DESC"};
  Followed at_;
  std::size_t step_bytes_ = 0;
};

SearchIndex::SearchIndex(std::string path) : path_(std::move(path)) {}
SearchIndex::~SearchIndex() = default;

bool SearchIndex::has_file() const { return path_.empty() || ::access(path_.c_str(), F_OK) == 0; }

void SearchIndex::discard() {
  file_.reset();
  if (!path_.empty()) {
    remove_file({.path = path_});
    remove_file({.path = path_ + "-wal"});
  }
}

template <class T>
base::Result<T> SearchIndex::with_file(Reader& state, auto work) {
  Store& store = state.state_->store;
  StateError error;
  try {
    if (!file_ && has_file()) {
      file_ = std::make_unique<File>(path_);
    }
    if (!file_ || !has_file() || !file_->begin_with(store.row)) {
      discard();
      file_ = std::make_unique<File>(path_);
      file_->begin_with(store.row);
    }
    return work(store);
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
  }
  return std::unexpected(
      base::refused(base::Code::unavailable, "SEARCH_FAILED", "This node cannot search now: " + error.what));
}

base::Result<SearchIndex::Progress> SearchIndex::follow(Reader& state) {
  return with_file<Progress>(state, [this](Store& store) { return file_->follow(store); });
}

base::Result<Page<Hit>> SearchIndex::find(Reader& state, AccountId caller, const SearchQuery& query,
                                          const PageRequest& page) {
  return with_file<Page<Hit>>(state, [&](Store& store) -> base::Result<Page<Hit>> {
    const auto match = match_of(store, caller, query);
    const PageScope scope = state.state_->scope("search p" + std::to_string(caller.value()));
    const auto last = last_of_page(scope, page.page_token);
    if (!match || !last) {
      return std::unexpected(match ? bad_page_token() : match.error());
    }
    const MessageId above = query.since_unix_ms ? last_before(store, *query.since_unix_ms) : MessageId();
    MessageId below =
        query.before_unix_ms ? last_before(store, *query.before_unix_ms).next() : kLastMessageId;
    below = *last == 0 ? below : std::min(below, MessageId(*last));
    const std::int32_t wanted = page.page_size <= 0 ? kMaxHits : std::min(page.page_size, kMaxHits);
    Page<Hit> hits;
    // Moves `below` down. Whether more may match.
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
    // Only the exact one ends a page: a token would tell of matches in others' messages.
    if ((match->glance.empty() || look(match->glance, kRowsOfGlance)) && look(match->exact, kRowsPerCheck)) {
      hits.next_page_token = token_after(scope, below.value());
    }
    return hits;
  });
}

}  // namespace parley::chat
