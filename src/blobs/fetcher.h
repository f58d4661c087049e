// Fetcher gets a blob that this node lacks by asking the other nodes in turn, and stores the blob locally.
// Passive. Used only on the blob thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "blobs/environment.h"
#include "blobs/write_queue.h"

namespace parley::blobs {

class Fetcher {
 public:
  struct Fetched {
    base::Payload data;
    // Whether the blob is now on this node's disk. Always false for Purpose::read, because a read returns the
    // data without waiting for the blob to be written.
    bool is_stored = false;
  };
  using Done = std::move_only_function<void(base::Result<Fetched>)>;

  Fetcher(WriteQueue& writes, Environment& env) : writes_(writes), env_(env) {}

  // Whether a fetch serves a read or a scrubber round. A round fetches many blobs in a row, and would take
  // too long if every fetch waited for a node whose disk hangs. So if a node has not answered a round's fetch
  // by the deadline, the Fetcher marks that node as unresponsive. Later fetches for rounds skip that node.
  enum class Purpose : std::uint8_t { read, round };

  // Starts a fetch. If a node does not answer within `peer_timeout`, the next node is asked as well. `done`
  // is never called before this method returns.
  void fetch(const base::BlobHash& hash, Purpose purpose, Time::duration peer_timeout, Time deadline,
             Done done);
  // Sends each node that is marked as unresponsive a request for a blob that does not exist, as a cheap test
  // of whether it answers again. Any response clears the mark.
  void probe_unresponsive_nodes();
  void forget_unresponsive_nodes() { unresponsive_.clear(); }
  void on_fetch_response(base::NodeId from, CorrelationId correlation_id, const FetchResponse& response);
  void step();
  [[nodiscard]] bool is_idle() const { return fetches_.empty(); }

 private:
  struct Fetch {
    base::BlobHash hash;
    Purpose purpose = Purpose::read;
    Time::duration peer_timeout{};
    Time deadline;
    Done done;
    base::NodeId current_peer;  // The node whose response is awaited, if any.
    Time requested_at;
    std::set<base::NodeId> timed_out;     // Nodes that did not answer within peer_timeout.
    std::set<base::NodeId> without_copy;  // Nodes that answered without a good copy.
  };

  // Asks the next node, unless the current one still has time to answer. Returns false if no node is left to
  // ask.
  [[nodiscard]] bool ask_next_peer(CorrelationId correlation_id, Fetch& pending);

  WriteQueue& writes_;
  Environment& env_;
  std::map<CorrelationId, Fetch> fetches_;  // Oldest first.
  // When each node last failed to answer in time. The nodes with the latest times are asked last.
  std::map<base::NodeId, Time> last_timeout_at_;
  std::set<base::NodeId> unresponsive_;
};

}  // namespace parley::blobs
