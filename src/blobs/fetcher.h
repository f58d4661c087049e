// Fetcher gets a blob that this node lacks by asking the other nodes in turn, and stores the blob locally.
// Passive. Used only on the blob thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "blobs/environment.h"
#include "blobs/store.h"

namespace parley::blobs {

class Finder {
 public:
  struct Found {
    base::Payload data;
    bool is_kept = false;  // Whether the blob could also be stored on this node's disk.
  };
  using Done = std::move_only_function<void(base::Result<Found>)>;

  Finder(Store& store, Ports& ports) : store_(store), ports_(ports) {}

  // Whether a fetch serves a read or a scrubber round. A round fetches many blobs in a row, so it cannot wait
  // until each blob's deadline for a node whose disk hangs. Fetches for a round therefore skip unresponsive
  // nodes, which are nodes that left such a fetch unanswered until its deadline.
  enum class Purpose : std::uint8_t { read, round };

  // Starts a fetch. If a node does not answer within `peer_timeout`, the next node is asked as well. `done`
  // is never called before this method returns.
  void find(const base::BlobHash& hash, Purpose purpose, Time::duration patience, Time deadline, Done done);
  // Sends each unresponsive node a request for a blob that does not exist. Any response marks the node as
  // responsive again.
  void probe_unresponsive_nodes();
  void forget_unresponsive_nodes() { unresponsive_.clear(); }
  void on_given(base::NodeId from, AskId ask, const Given& given);
  void step();
  [[nodiscard]] bool is_idle() const { return searches_.empty(); }

 private:
  struct Search {
    base::BlobHash hash;
    Purpose purpose = Purpose::read;
    Time::duration patience{};
    Time deadline;
    Done done;
    base::NodeId asked;  // The node whose response is awaited, if any.
    Time asked_at;
    std::set<base::NodeId> silent;   // Nodes that did not answer within peer_timeout.
    std::set<base::NodeId> without;  // Nodes that answered without a good copy.
  };

  // Asks the next node, unless the current one still has time to answer. Returns false if no node is left to
  // ask.
  [[nodiscard]] bool go_on(AskId ask, Search& search);

  Store& store_;
  Ports& ports_;
  std::map<AskId, Search> searches_;        // Oldest first.
  std::map<base::NodeId, Time> silent_at_;  // Nodes that timed out most recently are asked last.
  std::set<base::NodeId> unresponsive_;
};

}  // namespace parley::blobs
