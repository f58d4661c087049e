// Spreader: brings a new blob to all nodes, and tells when a majority of the voters has it (rule 20).
// Passive. Owned by: the keeper; its thread.
#pragma once

#include <map>

#include "blobs/ports.h"
#include "blobs/store.h"

namespace parley::blobs {

class Spreader {
 public:
  Spreader(Store& store, Ports& ports) : store_(store), ports_(ports) {}

  void put(const Blob& blob, Time deadline, PutDone done);
  void on_kept(base::NodeId from, AskId ask, Kept kept);
  void on_probed(base::NodeId from, AskId ask) { unanswered_[from].erase(ask); }
  void step();
  [[nodiscard]] bool is_idle() const { return spreads_.empty(); }

 private:
  struct Spread {
    Blob blob;
    Time deadline;
    PutDone done;  // none: answered, and still offered to the slower ones
    std::map<base::NodeId, Kept> answers;
  };
  struct Sent {
    std::size_t size_bytes = 0;
    Time probed_at;  // next
  };

  void offer(base::NodeId to);
  // Nothing: not yet.
  [[nodiscard]] std::optional<base::Result<void>> outcome(const Spread& spread);

  Store& store_;
  Ports& ports_;
  std::map<AskId, Spread> spreads_;  // oldest first
  std::map<base::NodeId, std::map<AskId, Sent>> unanswered_;
};

}  // namespace parley::blobs
