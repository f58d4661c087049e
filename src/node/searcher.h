// Searcher: the thread of the search index. It follows what the state has committed, and asks nothing of the
// apply thread. While the node is busy it adds no messages, so that sends pay nothing; a search then catches
// up first. Edits and deletions are always followed, and their old words are purged from the file. Owned by:
// the replica. submit: any thread; callbacks run on its own.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "base/bounded_queue.h"
#include "chat/search_index.h"
#include "node/applier.h"
#include "node/chat_node.h"
#include "node/purge_schedule.h"
#include "node/state_file.h"

namespace parley::node {

class Searcher {
 public:
  struct Ports {
    std::function<base::ClusterId()> cluster_id;  // the log's
    std::function<bool()> has_space;              // the index never takes what the log may need
  };
  Searcher(const StateFile& file, const ApplyProgress& progress, Ports ports);
  ~Searcher() { stop(); }
  Searcher(const Searcher&) = delete;
  Searcher& operator=(const Searcher&) = delete;

  void submit(Search search);
  // Refuses what waits.
  void stop();

 private:
  using Progress = chat::SearchIndex::Progress;
  using Scope = chat::SearchIndex::Scope;

  void run(const std::stop_token& stop);
  [[nodiscard]] base::Result<void> begin_snapshot();
  [[nodiscard]] base::Result<Progress> step(Scope scope = Scope::everything);
  [[nodiscard]] bool is_purge_due() const;
  void purge_step();
  void purge_before_stop();
  [[nodiscard]] base::Result<Found> answer(const Search& search);

  const StateFile& file_;
  const ApplyProgress& progress_;
  const Ports ports_;
  base::BoundedQueue<Search> queue_;
  // Its thread alone.
  chat::SearchIndex index_;
  std::unique_ptr<chat::Reader> reader_;
  std::uint64_t opening_ = 0;
  std::uint64_t complete_at_ = 0;  // the index has nothing to do up to this position
  PurgeSchedule purge_schedule_;
  std::jthread thread_;
};

}  // namespace parley::node
