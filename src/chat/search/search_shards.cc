#include "chat/search/search_shards.h"

#include <iterator>
#include <utility>
#include <vector>

#include "base/ensure.h"

namespace parley::chat {
namespace {

constexpr int kRowsPerCopy = 500;

constexpr const char* kShardList = R"sql(
CREATE TABLE IF NOT EXISTS shard (number INTEGER PRIMARY KEY, first INTEGER, size_bytes INTEGER, dirty INTEGER)
)sql";
constexpr const char* kShardDefinition =
    R"sql( USING fts5 (words, marks, tokenize = "ascii tokenchars '_+#'", columnsize = 0, prefix = 3))sql";

}  // namespace

struct SearchShards::Shard {
  struct Row {
    std::uint64_t number = 0;  // The shard's table is named shard_<number>.
    MessageId first;
    std::size_t size_bytes = 0;  // Total size of all text inserted, including that of deleted rows.
    bool is_dirty = false;       // The table still contains the words of deleted rows.
  };

  Shard(SQLite::Database& db, const Row& stored)
      : row(stored),
        table("shard_" + std::to_string(stored.number)),
        insert_row(db, "INSERT INTO " + table + " (rowid, words, marks) VALUES (?, ?, ?)"),
        delete_row(db, "DELETE FROM " + table + " WHERE rowid = ?"),
        select_words(db, "SELECT words FROM " + table + " WHERE rowid = ?"),
        select_rows(db,
                    "SELECT rowid, words, marks FROM " + table + " WHERE rowid > ? ORDER BY rowid LIMIT ?"),
        select_matches(db, "SELECT rowid FROM " + table + " WHERE " + table +
                               " MATCH ? AND rowid > ? AND rowid < ? ORDER BY rowid DESC"),
        optimize(db, "INSERT INTO " + table + " (" + table + ") VALUES ('optimize')") {}

  void insert(const SearchEntry& entry) {
    StatementRun(insert_row, entry.id, entry.words, entry.tags).execute();
    row.size_bytes += entry.words.size() + entry.tags.size();
    is_saved = false;
  }
  std::vector<SearchEntry> entries_after(MessageId after) {
    std::vector<SearchEntry> entries;
    for (StatementRun run(select_rows, after, kRowsPerCopy); run.step();) {
      entries.push_back({.id = run.id<MessageId>(0), .words = run.text(1), .tags = run.text(2)});
    }
    return entries;
  }
  // Merges the table's FTS5 segments into one b-tree, so that a query needs only one seek for each term.
  void merge_segments() { StatementRun(optimize).execute(); }

  Row row;
  bool is_saved = true;
  std::string table;
  PreparedStatement insert_row;
  PreparedStatement delete_row;
  PreparedStatement select_words;
  PreparedStatement select_rows;
  PreparedStatement select_matches;
  PreparedStatement optimize;
};

SearchShards::SearchShards(SQLite::Database& db, std::size_t shard_bytes)
    : db_(db), shard_bytes_(shard_bytes) {
  db_.exec("PRAGMA secure_delete = ON");  // Overwrites the pages of a dropped table with zeros.
  db_.exec(kShardList);
  for (const Shard::Row& row : sql_.all<Shard::Row>("SELECT * FROM shard ORDER BY number")) {
    shards_.emplace(row.first, std::make_unique<Shard>(db_, row));
    last_number_ = row.number;
  }
}

SearchShards::~SearchShards() = default;

SearchShards::Shard* SearchShards::shard_of(MessageId id) {
  const auto next = shards_.upper_bound(id);
  return next == shards_.begin() ? nullptr : std::prev(next)->second.get();
}

SearchShards::Shard& SearchShards::create_shard(MessageId first) {
  auto shard = std::make_unique<Shard>(db_, Shard::Row{.number = ++last_number_, .first = first});
  db_.exec("CREATE VIRTUAL TABLE " + shard->table + kShardDefinition);
  return *shards_.emplace(first, std::move(shard)).first->second;
}

SearchShards::Shard& SearchShards::append_to(Shard* shard, const SearchEntry& entry) {
  if (shard == nullptr) {
    shard = &create_shard(entry.id);
  } else if (shard->row.size_bytes >= shard_bytes_) {
    shard->merge_segments();
    shard = &create_shard(entry.id);
  }
  shard->insert(entry);
  return *shard;
}

void SearchShards::append(const SearchEntry& entry) { append_to(shard_of(entry.id), entry); }

void SearchShards::replace(const SearchEntry& entry) {
  Shard* const shard = shard_of(entry.id);
  base::ensure(shard != nullptr, "the entry to replace must be in the search index");
  erase(entry.id);
  shard->insert(entry);
}

void SearchShards::erase(MessageId id) {
  if (Shard* const shard = shard_of(id)) {
    StatementRun run(shard->delete_row, id);
    run.execute();
    if (run.changes() > 0) {
      shard->row.is_dirty = true;
      shard->is_saved = false;
    }
  }
}

std::optional<std::string> SearchShards::words_of(MessageId id) {
  Shard* const shard = shard_of(id);
  if (shard == nullptr) {
    return std::nullopt;
  }
  StatementRun run(shard->select_words, id);
  return run.step() ? std::optional(run.text(0)) : std::nullopt;
}

void SearchShards::for_each_match(const std::string& match, MessageId above, MessageId below,
                                  const std::function<bool(MessageId)>& take) {
  for (auto it = std::make_reverse_iterator(shards_.lower_bound(below)); it != shards_.rend(); ++it) {
    for (StatementRun run(it->second->select_matches, match, above, below); run.step();) {
      if (!take(run.id<MessageId>(0))) {
        return;
      }
    }
    if (it->first <= above) {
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

// Copies the shard's remaining rows into new shards. That yields several shards if edits have made this one
// too large, and none if it has no rows left.
MessageId SearchShards::purge(MessageId first) {
  const std::unique_ptr<Shard> old = std::move(shards_.at(first));
  shards_.erase(first);
  Shard* copy = nullptr;
  MessageId last = first;
  for (auto entries = old->entries_after({}); !entries.empty(); entries = old->entries_after(last)) {
    for (const SearchEntry& entry : entries) {
      copy = &append_to(copy, entry);
    }
    last = entries.back().id;
  }
  if (copy != nullptr) {
    copy->merge_segments();
  }
  db_.exec("DROP TABLE " + old->table);
  sql_.execute("DELETE FROM shard WHERE number = ?", old->row.number);
  return last;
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
