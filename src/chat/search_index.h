// SearchIndex: the words of all messages, in a file of its own that follows the state (SQLite's FTS5). It is
// not replicated and only suggests: the state says who may see a hit. Where it is missing, damaged or another
// cluster's, it begins anew. Owned by: node::Searcher. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chat/reader.h"
#include "chat/search_query.h"

namespace parley::chat {

struct Hit {
  Message message;
  Quote before;
  Quote after;
};

class SearchIndex {
 public:
  // Purging a shard of this size takes about 0.4 s, and a search visits up to 60 shards per million messages.
  static constexpr std::size_t kShardBytes = 2UL * 1024 * 1024;

  // An empty path: in memory.
  explicit SearchIndex(std::string path, std::size_t shard_bytes = kShardBytes);
  ~SearchIndex();
  SearchIndex(const SearchIndex&) = delete;
  SearchIndex& operator=(const SearchIndex&) = delete;

  enum class Progress : std::uint8_t { behind, clearing_up, complete };
  // With `changes_only`, the index follows edits and deletions but adds no new messages.
  enum class Scope : std::uint8_t { everything, changes_only };
  // A step of some ten milliseconds towards the reader's snapshot.
  [[nodiscard]] base::Result<Progress> follow(Reader& state, Scope scope = Scope::everything);

  // Whether the file still contains words that follow() has removed from the search results.
  [[nodiscard]] bool needs_purge() const;
  // Erases such words from one shard (see search_shards.h) and from the WAL. Successive calls make one pass
  // over the shards. Returns whether the pass has more shards to purge.
  [[nodiscard]] base::Result<bool> purge_step();

  // Newest first, among what it has.
  [[nodiscard]] base::Result<Page<Hit>> find(Reader& state, AccountId caller, const SearchQuery& query,
                                             const PageRequest& page);
  // False: not yet, or somebody has deleted it.
  [[nodiscard]] bool has_file() const;

 private:
  class File;
  template <class T>
  base::Result<T> with_file(Reader& state, auto work);
  template <class T>
  base::Result<T> catching_errors(auto work);
  [[nodiscard]] base::Result<Page<Hit>> find_indexed(Reader& state, AccountId caller,
                                                     const SearchQuery& query, const PageRequest& page);
  void discard();

  const std::string path_;
  const std::size_t shard_bytes_;
  std::unique_ptr<File> file_;
};

}  // namespace parley::chat
