// SearchShards manages the full-text tables of the search index. Each table, called a shard, covers a range
// of message ids and holds a bounded amount of text. Private to src/chat. Used only on the search thread.
//
// Deleting a row from an FTS5 table leaves its words in the file: the table only records a tombstone, which
// names the words once more. FTS5's secure-delete option needs SQLite 3.42, and its 'optimize' command may
// keep tombstones. So a deletion marks its shard as dirty, and purging copies the remaining rows to a new
// table and drops the old one. Sharding makes the cost of that independent of the size of the index.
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

#include "chat/sqlite/statements.h"

namespace parley::chat {

// What the index stores about one message.
struct SearchEntry {
  MessageId id;
  std::string words;
  std::string tags;  // Artificial words that identify the conversation, the sender and so on.
};

class SearchShards {
 public:
  // A new shard starts once the last shard holds `shard_bytes` of text.
  SearchShards(SQLite::Database& db, std::size_t shard_bytes);
  ~SearchShards();
  SearchShards(const SearchShards&) = delete;
  SearchShards& operator=(const SearchShards&) = delete;

  // Adds a message to the index. Its id must be higher than all ids in the index.
  void append(const SearchEntry& entry);
  // Replaces the index's entry that has the same id, which must exist.
  void replace(const SearchEntry& entry);
  void erase(MessageId id);
  // Returns nullopt if the message is not in the index.
  [[nodiscard]] std::optional<std::string> words_of(MessageId id);
  // Calls `take` for the matches of an FTS5 query with an id in (above, below), newest first, until `take`
  // returns false.
  void for_each_match(const std::string& match, MessageId above, MessageId below,
                      const std::function<bool(MessageId)>& take);

  // Returns the first message id of the first dirty shard that starts after `after`, or nullopt if none does.
  // A shard is dirty if it may still hold the words of deleted messages, and so needs a purge.
  [[nodiscard]] std::optional<MessageId> next_dirty(MessageId after) const;
  // Purges the shard that starts at `first`, by rewriting it. Returns the highest message id in that shard,
  // or `first` if that is higher.
  MessageId purge(MessageId first);
  // Stores the shards' sizes and dirty flags. Call it before each commit.
  void save();

 private:
  struct Shard;

  [[nodiscard]] Shard* shard_of(MessageId id);
  [[nodiscard]] Shard& create_shard(MessageId first);
  // Adds `entry` to `shard`, or to a new shard if `shard` is null or full. Returns the shard that it used.
  Shard& append_to(Shard* shard, const SearchEntry& entry);

  static constexpr StateFormat kAnyFormat = StateFormat::first;
  SQLite::Database& db_;
  const std::size_t shard_bytes_;
  Statements sql_{db_, kAnyFormat, kAnyFormat};
  std::map<MessageId, std::unique_ptr<Shard>> shards_;  // Keyed by the first message id of each shard.
  std::uint64_t last_number_ = 0;
};

}  // namespace parley::chat
