#include "chat/search/search_shards.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <iterator>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "chat/search/term_filter.h"

namespace parley::chat {
namespace {

// Used to estimate a shard's size: this many bytes of indexed text take about one byte in the index file.
constexpr std::size_t kTermBytesPerStoredByte = 3;
// If a query's `fast_part` matches at most this many messages of a shard, the search does not look up the
// query's `slow_part`, such as a word prefix, in FTS5. It checks the text of those messages instead. For so
// few messages, that is about ten times faster than looking up a common prefix.
constexpr std::size_t kFewCandidates = 32;

constexpr const char* kShardList = R"sql(
CREATE TABLE IF NOT EXISTS shard (number INTEGER PRIMARY KEY, first INTEGER, size_bytes INTEGER, dirty INTEGER)
)sql";
constexpr const char* kShardDefinition =
    R"sql( USING fts5 (terms, tokenize = "ascii tokenchars '_+#'", content = '', detail = none, columnsize = 0))sql";
// The columns of the table that lists a shard's changed messages. `terms` holds the new terms of a replaced
// (edited) message, and is empty for an erased one. If a replaced message is later edited again or erased,
// the terms that this table held for the message must be removed from the search index's database file.
// Dropping the table is the only sure way to overwrite every copy of those terms. So each shard has its own
// table of changes, which a purge of the shard drops.
//
// The table also holds the shard's TermFilter, in a row with a negative id (see Shard::filter_id()). A purge
// must erase the filter too, because someone with the index file could guess a deleted word and test the
// guess against the filter. Older Parley releases, which have no filters, ignore that row. Their purges still
// drop this table, so the filter is erased even after a downgrade.
constexpr const char* kChangesDefinition = " (id INTEGER PRIMARY KEY, terms TEXT)";

// A shard has no fast way to list the terms of one message, but can test whether the message has a given
// term. with_shard_tags() therefore adds two tags to every message:
// - kEveryEntryTag. Testing for this tag shows whether the shard contains the message at all.
// - The number of distinct terms, such as "_n12". This tag lets replace() detect an edit that only removes
//   terms. replace() treats a message as unchanged if a shard that is not dirty already has all of the
//   message's new terms and tags. If an edit removes one of 12 terms, the shard has the remaining 11 terms
//   for that message, but not the tag "_n11".
constexpr const char* kEveryEntryTag = "_a";

using TermSet = boost::unordered_flat_set<std::string_view, std::hash<std::string_view>>;

TermSet different_terms(std::string_view terms) {
  TermSet different(static_cast<std::size_t>(std::ranges::count(terms, ' ')) + 1);
  for (const auto term : std::views::split(terms, ' ')) {
    if (!term.empty()) {
      different.insert(std::string_view(term.begin(), term.end()));
    }
  }
  return different;
}

SearchEntry with_shard_tags(const SearchEntry& entry) {
  const std::string count = std::to_string(different_terms(entry.terms).size());
  return {.id = entry.id, .terms = entry.terms + ' ' + kEveryEntryTag + " _n" + count};
}

}  // namespace

struct SearchShards::Shard {
  struct Row {
    std::uint64_t number = 0;  // The shard's table is named shard_<number>.
    MessageId first;
    // The shard's estimated size in the index file, including replaced and erased messages.
    std::size_t size_bytes = 0;
    bool is_dirty = false;  // The table still contains the terms of replaced or erased messages.
  };

  Shard(SQLite::Database& database, const Row& stored)
      : db(database),
        row(stored),
        table("shard_" + std::to_string(stored.number)),
        changes(table + "_changes"),
        insert_row(db, "INSERT INTO " + table + " (rowid, terms) VALUES (?, ?)"),
        put_change(db, "INSERT INTO " + changes +
                           " VALUES (?1, ?2) ON CONFLICT DO UPDATE SET terms = ?2 WHERE terms != ?2"),
        select_matches(db, "SELECT rowid FROM " + table + " WHERE " + table +
                               " MATCH ? AND rowid > ? AND rowid < ? AND NOT EXISTS (SELECT 1 FROM " +
                               changes + " WHERE id = " + table +
                               ".rowid AND terms = '') ORDER BY rowid DESC") {}

  void create_tables() {
    db.exec("CREATE VIRTUAL TABLE " + table + kShardDefinition);
    // Give FTS5 a buffer of 8 MiB. A typical shard fits in it, so a purge can write the shard in one piece.
    db.exec("INSERT INTO " + table + " (" + table + ", rank) VALUES ('hashsize', 8388608)");
    db.exec("CREATE TABLE " + changes + kChangesDefinition);
  }
  void drop_tables() { db.exec("DROP TABLE " + table + "; DROP TABLE " + changes); }

  // If the table already has the id, FTS5 adds the new terms to the old ones.
  void insert(const SearchEntry& entry) {
    StatementRun(insert_row, entry.id, entry.terms).execute();
    row.size_bytes += entry.terms.size() / kTermBytesPerStoredByte;
    has_filter = false;
    filter.reset();
    is_saved = false;
  }
  // Returns false if the same change is already recorded.
  bool record_change(MessageId id, const std::string& terms) {
    StatementRun run(put_change, id, terms);
    run.execute();
    row.is_dirty = true;
    is_saved = false;
    return run.changes() > 0;
  }
  bool has_term(MessageId id, std::string_view term) {
    const std::string expression = '"' + std::string(term) + '"';
    return StatementRun(select_matches, expression, MessageId(id.value() - 1), id.next()).step();
  }
  bool has_all_terms(const SearchEntry& entry) {
    return std::ranges::all_of(different_terms(entry.terms),
                               [&](std::string_view term) { return has_term(entry.id, term); });
  }
  // Returns the matches of `expression` with an id in (above, below), newest first, or nullopt if there are
  // more than kFewCandidates.
  std::optional<std::vector<MessageId>> few_matches(const std::string& expression, MessageId above,
                                                    MessageId below) {
    std::vector<MessageId> ids;
    for (StatementRun run(select_matches, expression, above, below); run.step();) {
      if (ids.size() == kFewCandidates) {
        return std::nullopt;
      }
      ids.push_back(run.id<MessageId>(0));
    }
    return ids;
  }
  // Calls `take` for this shard's matches, newest first. Stops and returns false if `take` returns false.
  bool for_each_match(const FtsQuery& query, MessageId above, MessageId below,
                      const std::function<bool(MessageId)>& take) {
    if (!query.fast_part.empty() && !query.slow_part.empty()) {
      if (const auto ids = few_matches(query.fast_part, above, below)) {
        return std::ranges::all_of(*ids, take);
      }
    }
    const std::string expression = query.expression();
    for (StatementRun run(select_matches, expression, above, below); run.step();) {
      if (!take(run.id<MessageId>(0))) {
        return false;
      }
    }
    return true;
  }
  // Merges the table's FTS5 segments into one b-tree, so that a query needs only one seek for each term.
  void merge_segments() { db.exec("INSERT INTO " + table + " (" + table + ") VALUES ('optimize')"); }

  // Returns the id of the row that holds the shard's TermFilter in the table of changes. The id is the
  // shard's size, negated so that it cannot be a message id. Inserting a message into the shard makes the
  // filter outdated, and searches that used that filter would miss the new terms. But every such insert
  // increases the shard's size and so changes this id. The outdated filter's row is then no longer found.
  // This works even if the insert was made by an older Parley release that has no filters.
  [[nodiscard]] std::int64_t filter_id() const { return -static_cast<std::int64_t>(row.size_bytes); }

  // Sets `has_filter` without reading the filter itself.
  void look_for_filter() {
    PreparedStatement select_id(db, "SELECT id FROM " + changes + " WHERE id = ?");
    has_filter = StatementRun(select_id, filter_id()).step();
  }
  void store_filter() {
    const TermFilter built(word_and_tag_hashes());
    db.exec("DELETE FROM " + changes + " WHERE id < 0");
    PreparedStatement insert_filter(db, "INSERT INTO " + changes + " VALUES (?, ?)");
    StatementRun(insert_filter, filter_id(), SqlBlob{built.bytes()}).execute();
    has_filter = true;
  }
  void load_filter() {
    PreparedStatement select_filter(db, "SELECT terms FROM " + changes + " WHERE id = ?");
    StatementRun run(select_filter, filter_id());
    filter.emplace(run.step() ? run.text(0) : std::string());
  }
  // Returns false only if the shard has no match for `query`.
  bool may_match(const FtsQuery& query) {
    if (!has_filter) {
      return true;
    }
    if (!filter) {
      load_filter();
    }
    return std::ranges::all_of(query.required_terms, [this](const std::vector<TermHash>& alternatives) {
      return filter->may_contain_any(alternatives);
    });
  }
  // Returns the hashes from which the shard's filter is built. Pair terms are left out. They have only a
  // limited range of values (see pair_term() in search_terms.cc), and a full shard contains most of those
  // values. So pair terms would rarely let a search skip the shard. Reading them would also double the time
  // to build the filter.
  std::vector<TermHash> word_and_tag_hashes() {
    db.exec("CREATE VIRTUAL TABLE shard_terms USING fts5vocab (" + table + ", row)");
    PreparedStatement select_terms(db,
                                   "SELECT term FROM shard_terms WHERE term < ? UNION ALL "
                                   "SELECT term FROM shard_terms WHERE term >= ?");
    const std::string pairs_begin(kPairTermsBegin);
    const std::string pairs_end(kPairTermsEnd);
    std::vector<TermHash> hashes;
    for (StatementRun run(select_terms, pairs_begin, pairs_end); run.step();) {
      hashes.push_back(hash_term(run.text(0)));
    }
    db.exec("DROP TABLE shard_terms");
    return hashes;
  }

  // Calls `take` with the current entry of each message that is not erased, in id order. The entries of
  // edited messages are loaded one at a time, because edits can make their total size arbitrarily large.
  void for_each_entry(const std::function<void(const SearchEntry&)>& take) {
    const std::vector<SearchEntry> unchanged = unchanged_entries();
    auto next = unchanged.begin();
    PreparedStatement select_replaced(
        db, "SELECT id, terms FROM " + changes + " WHERE id > ? AND terms != '' ORDER BY id LIMIT 1");
    // `take` may create and drop tables, and SQLite cannot drop a table while a query is running. So fetch
    // each row with a separate query, which ends before `take` is called.
    const auto replaced_after = [&select_replaced](MessageId id) {
      StatementRun run(select_replaced, id);
      return run.step() ? std::optional<SearchEntry>({run.id<MessageId>(0), run.text(1)}) : std::nullopt;
    };
    for (auto replaced = replaced_after({}); replaced; replaced = replaced_after(replaced->id)) {
      for (; next != unchanged.end() && next->id < replaced->id; ++next) {
        take(*next);
      }
      take(*replaced);
    }
    std::for_each(next, unchanged.end(), take);
  }

  // Calls `take(term, id)` for every term of every message in the shard. FTS5's `instance` vocabulary table
  // lists these pairs, but reading the term from each of its rows would triple the time. So only the ids come
  // from that table. The terms come from the `row` vocabulary table, which lists each term once, in the same
  // order, with its number of messages.
  void for_each_posting(const std::function<void(const std::string&, MessageId)>& take) {
    db.exec("CREATE VIRTUAL TABLE shard_terms USING fts5vocab (" + table + ", row)");
    db.exec("CREATE VIRTUAL TABLE shard_postings USING fts5vocab (" + table + ", instance)");
    PreparedStatement select_terms(db, "SELECT term, doc FROM shard_terms");
    PreparedStatement select_postings(db, "SELECT doc FROM shard_postings");
    for (StatementRun terms(select_terms), postings(select_postings); terms.step();) {
      const std::string term = terms.text(0);
      for (std::int64_t count = terms.integer(1); count > 0 && postings.step(); --count) {
        take(term, postings.id<MessageId>(0));
      }
    }
    db.exec("DROP TABLE shard_terms; DROP TABLE shard_postings");
  }

  // Reconstructs the entries of the messages that were neither replaced nor erased, in id order.
  std::vector<SearchEntry> unchanged_entries() {
    boost::unordered_flat_map<std::uint64_t, std::optional<std::string>> terms_by_id;  // Nullopt if changed.
    PreparedStatement select_changed(db, "SELECT id FROM " + changes);
    for (StatementRun run(select_changed); run.step();) {
      terms_by_id.emplace(run.unsigned_integer(0), std::nullopt);
    }
    for_each_posting([&terms_by_id](const std::string& term, MessageId id) {
      if (auto& terms = terms_by_id.try_emplace(id.value(), std::in_place).first->second) {
        terms->append(term).push_back(' ');
      }
    });
    std::vector<SearchEntry> entries;
    for (auto& [id, terms] : terms_by_id) {
      if (terms) {
        entries.push_back({.id = MessageId(id), .terms = *std::move(terms)});
      }
    }
    std::ranges::sort(entries, {}, &SearchEntry::id);
    return entries;
  }

  SQLite::Database& db;
  Row row;
  bool is_saved = true;
  // True if the shard has an up-to-date TermFilter, the Bloom filter with which a search can skip the shard.
  // The filter is stored in the table that `changes` names.
  bool has_filter = false;
  std::optional<TermFilter> filter;  // A copy of the stored TermFilter. Empty until a search loads it.
  std::string table;
  std::string changes;  // The name of the table of changes.
  PreparedStatement insert_row;
  PreparedStatement put_change;
  PreparedStatement select_matches;
};

SearchShards::SearchShards(SQLite::Database& db, std::size_t shard_bytes)
    : db_(db), shard_bytes_(shard_bytes) {
  db_.exec("PRAGMA secure_delete = ON");  // Overwrites the pages of a dropped table with zeros.
  db_.exec(kShardList);
  for (const Shard::Row& row : sql_.all<Shard::Row>("SELECT * FROM shard ORDER BY number")) {
    shards_.emplace(row.first, std::make_unique<Shard>(db_, row));
    last_number_ = row.number;
  }
  for (const auto& [first, shard] : shards_) {
    shard->look_for_filter();
    if (!shard->has_filter && !is_last(*shard)) {
      awaiting_filter_.push_back(first);
    }
  }
}

SearchShards::~SearchShards() = default;

SearchShards::Shard* SearchShards::shard_of(MessageId id) {
  const auto next = shards_.upper_bound(id);
  return next == shards_.begin() ? nullptr : std::prev(next)->second.get();
}

bool SearchShards::is_last(const Shard& shard) const { return &shard == shards_.rbegin()->second.get(); }

SearchShards::Shard& SearchShards::create_shard(MessageId first) {
  auto shard = std::make_unique<Shard>(db_, Shard::Row{.number = ++last_number_, .first = first});
  shard->create_tables();
  return *shards_.emplace(first, std::move(shard)).first->second;
}

SearchShards::Shard& SearchShards::append_to(Shard* shard, const SearchEntry& entry) {
  if (shard == nullptr) {
    shard = &create_shard(entry.id);
  } else if (shard->row.size_bytes >= shard_bytes_) {
    shard->merge_segments();
    shard->store_filter();
    shard = &create_shard(entry.id);
  }
  shard->insert(entry);
  return *shard;
}

void SearchShards::append(const SearchEntry& entry) { append_to(shard_of(entry.id), with_shard_tags(entry)); }

bool SearchShards::replace(const SearchEntry& entry) {
  Shard* const shard = shard_of(entry.id);
  const SearchEntry tagged = with_shard_tags(entry);
  // Skip the write if the message's terms are unchanged. In a dirty shard, has_all_terms() cannot prove that
  // they are, because the shard may also hold terms from earlier versions of the message.
  if (shard == nullptr || (!shard->row.is_dirty && shard->has_all_terms(tagged)) ||
      !shard->record_change(tagged.id, tagged.terms)) {
    return false;
  }
  shard->insert(tagged);
  return true;
}

void SearchShards::erase(MessageId id) {
  if (Shard* const shard = shard_of(id);
      shard != nullptr && (shard->row.is_dirty || shard->has_term(id, kEveryEntryTag))) {
    shard->record_change(id, {});
  }
}

bool SearchShards::has_term(MessageId id, const std::string& term) {
  Shard* const shard = shard_of(id);
  return shard != nullptr && shard->has_term(id, term);
}

std::vector<MessageId> SearchShards::newest_ids(MessageId below, std::size_t max_count) {
  FtsQuery every_entry;
  every_entry.require_any({kEveryEntryTag});
  std::vector<MessageId> ids;
  for (auto it = std::make_reverse_iterator(shards_.lower_bound(below));
       it != shards_.rend() && ids.size() < max_count; ++it) {
    it->second->for_each_match(every_entry, {}, below, [&](MessageId id) {
      ids.push_back(id);
      return ids.size() < max_count;
    });
  }
  return ids;
}

void SearchShards::for_each_match(const FtsQuery& query, MessageId above, MessageId below,
                                  const std::function<bool(MessageId)>& take,
                                  const std::function<bool(MessageId)>& between_shards) {
  for (auto it = std::make_reverse_iterator(shards_.lower_bound(below)); it != shards_.rend(); ++it) {
    Shard& shard = *it->second;
    if (shard.may_match(query) && !shard.for_each_match(query, above, below, take)) {
      return;
    }
    // Call `between_shards` even if may_match() ruled this shard out. The callback can end the page of
    // results, and the page token shows the user at which shard the page ended. If pages ended only after
    // shards that may match, the token would reveal which shards hold a word, even a word in messages that
    // the user cannot see.
    const bool is_oldest = it->first <= above || std::next(it) == shards_.rend();
    if (is_oldest || (between_shards && !between_shards(it->first))) {
      return;
    }
  }
}

std::optional<MessageId> SearchShards::next_dirty(MessageId after) const {
  for (auto it = shards_.upper_bound(after); it != shards_.end(); ++it) {
    if (it->second->row.is_dirty) {
      return it->first;
    }
  }
  return std::nullopt;
}

// Copies the shard's current entries into new shards. That yields several shards if edits have made this one
// too large, and none if it has no entries left.
MessageId SearchShards::purge(MessageId first) {
  const std::unique_ptr<Shard> old = std::move(shards_.at(first));
  shards_.erase(first);
  Shard* copy = nullptr;
  MessageId last = first;
  old->for_each_entry([&](const SearchEntry& entry) {
    copy = &append_to(copy, entry);
    last = entry.id;
  });
  if (copy != nullptr) {
    copy->merge_segments();
    if (!is_last(*copy)) {
      copy->store_filter();
    }
  }
  old->drop_tables();
  sql_.execute("DELETE FROM shard WHERE number = ?", old->row.number);
  return last;
}

void SearchShards::add_missing_filter() {
  const auto found = shards_.find(awaiting_filter_.back());
  awaiting_filter_.pop_back();
  // `awaiting_filter_` was filled by the constructor, and a purge may have replaced the shard since then. So
  // check that the shard still exists and still lacks a filter. Also skip a dirty shard, because its next
  // purge builds a filter anyway.
  if (found != shards_.end() && !found->second->has_filter && !found->second->row.is_dirty) {
    found->second->store_filter();
  }
}

void SearchShards::save() {
  for (const auto& [first, shard] : shards_) {
    if (!std::exchange(shard->is_saved, true)) {
      sql_.execute("INSERT OR REPLACE INTO shard VALUES (?, ?, ?, ?)", shard->row.number, first,
                   shard->row.size_bytes, shard->row.is_dirty);
    }
  }
}

}  // namespace parley::chat
