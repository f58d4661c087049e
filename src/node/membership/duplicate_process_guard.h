// While this node has a link to a member, DuplicateProcessGuard accepts only one process as that member
// (docs/protocol.md, rule 14). If an operator copies a data folder or a whole machine, two processes can have
// the same node id and incarnation, and could vote twice.
//
// Each process run has a random id. The guard accepts the process that this node's own link is connected to.
// Once that link connects to a different process, as it does after a normal restart, the earlier process is
// never accepted again.
//
// Not thread-safe. PeerAdmission owns it and protects it with a mutex.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "node/peer/peer_message.h"

namespace parley::node {

class DuplicateProcessGuard {
 public:
  void on_link_up(const PeerIdentity& to);
  void on_link_down(const raft::Member& to);

  // Returns false if this node's link to the sender's member leads to a different process, or if a different
  // process has replaced the sender. A sender of an older release reports no process run id, and is always
  // accepted.
  [[nodiscard]] bool is_accepted_process(const PeerIdentity& sender) const;

 private:
  struct MemberProcesses {
    std::uint64_t current = 0;
    bool is_linked = false;
    // The ids of this member's earlier processes, which are never accepted again. The ids are random and do
    // not show their age, so an arbitrary one is dropped when the set is full.
    std::set<std::uint64_t> replaced;
  };
  std::map<raft::Member, MemberProcesses> known_;
};

}  // namespace parley::node
