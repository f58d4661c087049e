// VoterTracker follows which of the demo's nodes are voters, based on the leader's status, and describes each
// change for the demo's list of events. It does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/status_poller.h"

namespace parley::demo {

enum class Membership : std::uint8_t {
  voter,
  learner,  // The node receives the log, but does not count towards a majority.
  joining,  // The node has no data, and waits to be admitted to the cluster.
};

class VoterTracker {
 public:
  // Records that a new or wiped node starts without data. The leader's list of members does not reveal a
  // wipe, because it still shows the node's previous incarnation until the node is admitted again.
  void on_started_empty(int node);

  struct Change {
    std::string text;  // For example "node 4 is now a voter".
    // A short label that the demo shows above its chart, at the time of the change. May be empty.
    std::string mark;
  };
  // Takes the leader's latest list of members, and returns the promotions and demotions since the last call.
  [[nodiscard]] std::vector<Change> update(const Members& members);

  // A node that this tracker has no information about counts as a voter.
  [[nodiscard]] Membership membership(int node) const;
  // Returns a node that started without data and is not a voter yet, if there is one.
  [[nodiscard]] std::optional<int> joining_node() const;
  // Returns the voters in the leader's latest list. This can include a wiped node's previous incarnation.
  [[nodiscard]] std::vector<int> voters() const;

 private:
  struct Node {
    Membership membership = Membership::voter;
    bool started_empty = false;
    // The node was wiped while it was a member, so a voter with its id may still be the previous incarnation.
    bool was_listed_before = false;
  };

  std::map<int, Node> nodes_;
  Members members_;  // The latest list from a leader.
};

}  // namespace parley::demo
