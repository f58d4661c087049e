// SearchIndex is a node's full-text index of all messages. It is a separate SQLite database with FTS5 tables,
// which is updated from the state.
//
// The index is not replicated, and only supplies candidates: the state decides whether each one matches, and
// whether the caller may see it. An index that is missing, damaged or from another cluster is rebuilt. Used
// only on the search thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chat/query/reader.h"
#include "chat/search/search_query.h"

namespace parley::chat {

// A matching message, with the messages just before and after it in its conversation.
struct SearchHit {
  Message message;
  Quote before;
  Quote after;
};

class SearchIndex {
 public:
  // The estimated size at which a shard (see search_shards.h) is full and a new one is started. Larger shards
  // take longer to purge (0.8 s at this size), and smaller ones waste space, because each shard stores its
  // own copy of the common words.
  static constexpr std::size_t kShardBytes = 2UL * 1024 * 1024;
  // The time limit for finding one page of search results.
  static constexpr std::chrono::milliseconds kPageTime{2'000};

  // If `path` is empty, the index is kept in memory.
  explicit SearchIndex(std::string path, std::size_t shard_bytes = kShardBytes);
  ~SearchIndex();
  SearchIndex(const SearchIndex&) = delete;
  SearchIndex& operator=(const SearchIndex&) = delete;

  enum class Progress : std::uint8_t {
    behind,  // The state has messages or events that are not indexed yet.
    // The index is not behind, but background work remains: removing the messages of deleted accounts,
    // finishing the comparison that begin_recheck() started, or building the filters of term_filter.h.
    cleaning_up,
    complete,
  };
  // With `changes_only`, the index applies edits and deletions but adds no new messages.
  enum class Scope : std::uint8_t { everything, changes_only };
  // Brings the index closer to the read snapshot of `reader`. One call does a limited amount of work,
  // which typically takes a few tens of milliseconds.
  [[nodiscard]] base::Result<Progress> advance(Reader& reader, Scope scope = Scope::everything);

  // Makes later calls of advance() compare every indexed message with the state. Some messages and file names
  // are deleted from the state without an event, for example by a Sweep. The comparison removes them from the
  // index.
  void begin_recheck();

  // Whether the index file still contains words that advance() has removed from the search results. Returns
  // false while the index is not open.
  [[nodiscard]] bool needs_purge() const;
  // When advance() removes a message from the search results, the message's words stay in the file. Each call
  // of this function erases such words from one shard (see search_shards.h) and from SQLite's WAL. Returns
  // true if the caller should call again, because later shards still have words to erase.
  [[nodiscard]] base::Result<bool> purge_step();

  // Returns the matches that `caller` may see, newest first. Finds only messages that are already indexed. If
  // `page_time` runs out, returns the hits so far (possibly none) and a page token to continue the search.
  // Each call examines at least one candidate or shard before it checks the time. Every page thus makes
  // progress, and following the tokens cannot loop forever.
  [[nodiscard]] base::Result<Page<SearchHit>> find(Reader& reader, AccountId caller, const SearchQuery& query,
                                                   const PageRequest& page,
                                                   std::chrono::milliseconds page_time = kPageTime);
  // Returns false if the index file has not been created yet or was deleted. Always true for an in-memory
  // index.
  [[nodiscard]] bool has_file() const;

 private:
  class IndexFile;
  template <class T>
  base::Result<T> with_file(Reader& reader, auto work);
  template <class T>
  base::Result<T> catching_errors(auto work);
  [[nodiscard]] base::Result<Page<SearchHit>> find_indexed(Reader& reader, AccountId caller,
                                                           const SearchQuery& query, const PageRequest& page,
                                                           std::chrono::milliseconds page_time);
  void discard();

  const std::string path_;
  const std::size_t shard_bytes_;
  std::unique_ptr<IndexFile> file_;
  // The progress of the comparison that begin_recheck() started: the messages with an id below this value
  // have not been compared yet. The comparison runs from the newest message to the oldest. Zero while no
  // comparison is running.
  MessageId recheck_below_;
};

}  // namespace parley::chat
