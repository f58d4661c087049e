// SearchShards manages the full-text tables of the search index. Each table, called a shard, covers a range
// of message ids and has a target size. Private to src/chat. Used only on the search thread.
//
// A shard is a contentless FTS5 table without word offsets: it stores only the list of message ids for each
// term. Such a table cannot delete a row, so each shard has a second table, which lists the messages that
// were replaced or erased. A shard with such changes is dirty: the old words of those messages are still in
// the index's database file. A purge removes those words. It reads the terms of the unchanged messages back
// from the shard, and writes them and the replacements to a new shard. It then drops the old shard and its
// table of changes. The cost of a purge thus depends on the size of a shard, not of the index.
//
// An ordinary FTS5 table would need purges too. Such a table can delete rows, but leaves the deleted words
// in the file. FTS5's secure-delete option removes them, but needs SQLite 3.42, and Parley also runs with
// SQLite 3.40.
//
// A shard can have a TermFilter, so that a search can skip the shard without an FTS5 query. A TermFilter is a
// Bloom filter of the shard's words and tags. (A tag is an artificial word that identifies, for example, a
// message's sender.) A shard gets a filter when it is full and the next shard is started. A purge also builds
// a filter for each shard that it writes, except for the last shard of the index.
//
// Adding any terms to a shard invalidates its filter. A search must query every shard that has no valid
// filter, such as the last shard, or a shard in which a message was replaced since its last purge. Filters
// are stored in the database file, and a filter stays in memory once a search has needed it.
//
// The caller owns the transaction, and must discard this object after a rollback.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/search/search_terms.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// What the index stores about one message.
struct SearchEntry {
  MessageId id;
  std::string terms;  // Separated by spaces, and never empty. Their order does not matter.
};

class SearchShards {
 public:
  // A new shard starts once the last shard's estimated size on disk reaches `shard_bytes`.
  SearchShards(SQLite::Database& db, std::size_t shard_bytes);
  ~SearchShards();
  SearchShards(const SearchShards&) = delete;
  SearchShards& operator=(const SearchShards&) = delete;

  // Adds a message to the index. Its id must be higher than all ids in the index.
  void append(const SearchEntry& entry);
  // Replaces the index's entry that has the same id. Until the next purge, the message also matches its old
  // terms. Returns false if nothing was written. For example, if the entry is unchanged and its shard is not
  // dirty, nothing is written and the shard does not become dirty.
  bool replace(const SearchEntry& entry);
  // Marks the message for removal by the next purge. The shard that covers `id` becomes dirty only if it
  // contains the message.
  void erase(MessageId id);
  [[nodiscard]] bool has_term(MessageId id, const std::string& term);
  // Returns the ids of up to `max_count` indexed messages that are older than `below`, newest first.
  [[nodiscard]] std::vector<MessageId> newest_ids(MessageId below, std::size_t max_count);
  // Calls `take` for the matches of `query` with an id in (above, below), newest first, until `take` returns
  // false. `take` may also receive a few messages that do not match all of `query`, because the search skips
  // `query.slow_part` in a shard where `query.fast_part` leaves only a few candidates. The caller must
  // therefore check the text of each message.
  //
  // If `between_shards` is given, it is called before moving on to an older shard, with the lowest id of the
  // shard just searched. `between_shards` can end the search by returning false.
  void for_each_match(const FtsQuery& query, MessageId above, MessageId below,
                      const std::function<bool(MessageId)>& take,
                      const std::function<bool(MessageId)>& between_shards = {});

  // Finds the oldest dirty shard that starts after `after`, and returns the message id at which that shard
  // starts. Returns nullopt if there is no such shard. A shard is dirty if it may still hold the old words of
  // replaced or erased messages, and so needs a purge.
  [[nodiscard]] std::optional<MessageId> next_dirty(MessageId after) const;
  // Purges the shard that starts at `first`, by rewriting it and any filter that it has. A shard that has
  // grown too large is split. Returns the highest id of the messages that were kept. If no message remains,
  // deletes the shard and returns `first`.
  MessageId purge(MessageId first);
  // Whether add_missing_filter() has work left. Shards lack filters if an older Parley release wrote them.
  [[nodiscard]] bool lacks_filters() const { return !awaiting_filter_.empty(); }
  // Removes the newest shard from the list of shards that wait for a filter, and builds that shard's filter.
  // Builds nothing if the shard has been purged in the meantime, or is dirty and thus due for a purge,
  // because a purge builds filters too. Requires lacks_filters().
  void add_missing_filter();
  // Stores the shards' sizes and dirty flags. Call it before each commit.
  void save();

 private:
  struct Shard;

  [[nodiscard]] Shard* shard_of(MessageId id);
  [[nodiscard]] bool is_last(const Shard& shard) const;
  [[nodiscard]] Shard& create_shard(MessageId first);
  // Adds `entry` to `shard`, or to a new shard if `shard` is null or full. Returns the shard that it used.
  Shard& append_to(Shard* shard, const SearchEntry& entry);

  static constexpr StateFormat kAnyFormat = StateFormat::v1;
  SQLite::Database& db_;
  const std::size_t shard_bytes_;
  Statements sql_{db_, kAnyFormat, kAnyFormat};
  std::map<MessageId, std::unique_ptr<Shard>> shards_;  // Keyed by the first message id of each shard.
  // The first message ids, in ascending order, of the shards that had no valid filter when this object was
  // constructed. The last shard is left out, because it is still growing and gets its filter when it is full.
  std::vector<MessageId> awaiting_filter_;
  std::uint64_t last_number_ = 0;
};

}  // namespace parley::chat
