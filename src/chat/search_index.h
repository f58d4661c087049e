// SearchIndex: the words of all messages, in a file of its own that follows the state (SQLite's FTS5). It is
// not replicated and only suggests: the state says who may see a hit. Where it is missing, damaged or another
// cluster's, it begins anew. Owned by: node::Searcher. One thread.
#pragma once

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
  // An empty path: in memory.
  explicit SearchIndex(std::string path);
  ~SearchIndex();
  SearchIndex(const SearchIndex&) = delete;
  SearchIndex& operator=(const SearchIndex&) = delete;

  enum class Progress : std::uint8_t { behind, clearing_up, complete };
  // A step of some ten milliseconds towards the reader's snapshot.
  [[nodiscard]] base::Result<Progress> follow(Reader& state);
  // Newest first, among what it has.
  [[nodiscard]] base::Result<Page<Hit>> find(Reader& state, AccountId caller, const SearchQuery& query,
                                             const PageRequest& page);
  // False: not yet, or somebody has deleted it.
  [[nodiscard]] bool has_file() const;

 private:
  class File;
  template <class T>
  base::Result<T> with_file(Reader& state, auto work);
  void discard();

  const std::string path_;
  std::unique_ptr<File> file_;
};

}  // namespace parley::chat
