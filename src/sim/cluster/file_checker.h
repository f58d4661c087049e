// FileChecker checks the rules for files (docs/protocol.md, rules 20 to 23) against the actual content of the
// simulated disks. It counts the copies of each chunk itself. It reports violations to the HistoryChecker.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {

[[nodiscard]] Voters voters_of(const node::NodeStatus& status);

class FileChecker {
 public:
  explicit FileChecker(SimulatedCluster& cluster) : cluster_(cluster) {}

  // Called when a node has acknowledged the upload of `chunk` to a client. `voters` are the voters in that
  // node's configuration during the upload. The log entry at `position` marks the chunk as stored. Checks
  // that `voters` are exactly the voters of the configuration that was current at `position`, or of a later
  // one. Otherwise the node has acknowledged the upload based on a majority of an outdated set of voters.
  void on_acknowledged(const blobs::Blob& chunk, const Voters& voters, base::Position position);
  // A client is about to delete the only file with this chunk.
  void on_deleting(const blobs::Blob& chunk) { acknowledged_.erase(chunk.hash); }
  // Called when `node` publishes its status. At the moment when the node becomes a voter in contact with the
  // leader, this records which nodes hold each acknowledged chunk. When the node next reports ready, it must
  // have each of those chunks that it could have copied (see could_copy()).
  void on_status(const SimulatedNode& node);

  // Returns true if all members report ready, report no missing blobs, and agree on the voters. Returns false
  // during a membership change.
  [[nodiscard]] bool are_all_members_ready() const;
  // If are_all_members_ready(), checks that every chunk would survive the loss of any minority of the voters.
  void check_copies();
  // Returns true if every member reports ready and holds every acknowledged chunk.
  [[nodiscard]] bool do_all_members_hold_all_chunks() const;

 private:
  // Records which nodes held each chunk at the moment when a process became a voter in contact with the
  // leader.
  struct Arrival {
    raft::Member member;
    std::uint64_t process = 0;
    Time at{0};
    // For each chunk, the nodes that had it at the time `at`. The map is emptied once `member` has reported
    // ready.
    std::map<base::BlobHash, std::set<const SimulatedNode*>> holders;
  };

  [[nodiscard]] std::vector<const SimulatedNode*> members() const;
  [[nodiscard]] Arrival record_arrival(const SimulatedNode& node) const;
  void check_ready_node(const SimulatedNode& node, const Arrival& arrival);
  // Returns true if `from` is running, the nodes know each other as members, and their links have been
  // undisturbed since `since`.
  [[nodiscard]] bool could_copy(const SimulatedNode& from, const SimulatedNode& to, Time since) const;

  SimulatedCluster& cluster_;
  std::map<base::BlobHash, blobs::Blob> acknowledged_;
  std::map<base::NodeId, Arrival> arrivals_;
};

}  // namespace parley::sim
