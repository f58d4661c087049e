// Replicator sends a newly uploaded blob to all nodes, and reports success once a quorum, which is a majority
// of the voters, has synced it (rule 20). It then keeps sending the blob to slower nodes for a short time.
// Passive. Used only on the blob thread.
#pragma once

#include <map>

#include "blobs/environment.h"
#include "blobs/store.h"

namespace parley::blobs {

class Spreader {
 public:
  Spreader(Store& store, Ports& ports) : store_(store), ports_(ports) {}

  void put(const Blob& blob, Time deadline, PutDone done);
  void on_kept(base::NodeId from, AskId ask, Kept kept);
  // Handles the response to a probe. If the PutRequest that was sent before the probe is still unanswered, it
  // was lost, and the next step() sends it again.
  void on_probed(base::NodeId from, AskId ask) { unanswered_[from].erase(ask); }
  void step();
  [[nodiscard]] bool is_idle() const { return spreads_.empty(); }

 private:
  struct Spread {
    Blob blob;
    Time deadline;
    PutDone done;  // Null once the result is reported; slower nodes may still be sent the blob.
    std::map<base::NodeId, Kept> answers;
  };
  struct Sent {
    std::size_t size_bytes = 0;
    Time probed_at;  // When to send the next probe.
  };

  // Sends the node as many pending blobs as its window allows, starting with those that still lack a quorum.
  void offer(base::NodeId to);
  // Returns the result of the upload, or nullopt if it is not decided yet.
  [[nodiscard]] std::optional<base::Result<void>> outcome(const Spread& spread);

  Store& store_;
  Ports& ports_;
  std::map<AskId, Spread> spreads_;  // Oldest first.
  std::map<base::NodeId, std::map<AskId, Sent>> unanswered_;
};

}  // namespace parley::blobs
