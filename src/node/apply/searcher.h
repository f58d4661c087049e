// The Searcher maintains the search index and answers searches, on its own thread. It updates the index by
// reading the committed state, so it adds no work to the apply thread.
//
// While the node is busy, the Searcher does not index new messages, so that indexing does not slow down
// sends. A busy node still indexes edits and deletions, and purges their old words from the index file. Each
// search first spends a limited time on updating the index. If that time is not enough, the Searcher indexes
// the remaining messages afterwards, even on a busy node.
//
// Any thread may call submit(). A search's callback normally runs on the search thread. If submit() or stop()
// fails the search, the callback runs on the thread that called that method. When the queue is full, submit()
// may fail an earlier search instead of the new one (see SearchQueue).
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "chat/search/search_index.h"
#include "node/api/chat_node.h"
#include "node/apply/applier.h"
#include "node/apply/live_state_file.h"
#include "node/apply/search_purge_schedule.h"
#include "node/apply/search_queue.h"

namespace parley::node {

class Searcher {
 public:
  struct Ports {
    std::function<base::ClusterId()> cluster_id;  // Returns the cluster id in the log.
    // Returns false if the index would use disk space that the log may need.
    std::function<bool()> has_space;
  };
  Searcher(const LiveStateFile& file, const ApplyProgress& progress, Ports ports);
  ~Searcher() { stop(); }
  Searcher(const Searcher&) = delete;
  Searcher& operator=(const Searcher&) = delete;

  void submit(PendingSearch search);
  // Joins the thread, and fails the searches that are still queued.
  void stop();

 private:
  using Progress = chat::SearchIndex::Progress;
  using Scope = chat::SearchIndex::Scope;

  void run(const std::stop_token& stop);
  [[nodiscard]] base::Result<void> begin_read_snapshot();
  [[nodiscard]] base::Result<Progress> index_step(Scope scope = Scope::everything);
  [[nodiscard]] bool is_purge_due() const;
  void purge_step();
  void purge_before_stop();
  [[nodiscard]] base::Result<SearchResults> run_search(const PendingSearch& search);

  const LiveStateFile& file_;
  const ApplyProgress& progress_;
  const Ports ports_;
  SearchQueue queue_;
  // The following fields, except thread_, are used only on the search thread.
  chat::SearchIndex index_;
  std::unique_ptr<chat::Reader> reader_;
  std::uint64_t file_generation_ = 0;
  std::uint64_t complete_at_ = 0;  // The index is up to date as of this position. Zero if unknown.
  SearchPurgeSchedule purge_schedule_;
  std::jthread thread_;
};

}  // namespace parley::node
