// While this node has a link to a member, DuplicateProcessGuard accepts only one process as that member
// (docs/protocol.md, rule 14). If an operator copies a data folder or a whole machine, two processes can have
// the same node id and incarnation, and could vote twice.
//
// Each process run has a random id. The guard accepts the process that this node's own link is connected to.
// Once that link connects to a different process, as it does after a normal restart, the guard rejects the
// earlier process, even while the link is down.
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

  // Returns false if this node has a link to another process that runs as the same member as `sender`, or if
  // such a process has replaced `sender`. A sender of an older release reports no process run id, and is
  // always accepted.
  [[nodiscard]] bool is_accepted_process(const PeerIdentity& sender) const;

 private:
  struct MemberProcesses {
    std::uint64_t current = 0;
    bool is_linked = false;
    // The ids of this member's earlier processes. A process whose id is in this set is rejected. When the set
    // is full, an arbitrary id is dropped, because the ids are random and do not show their age.
    std::set<std::uint64_t> replaced;
  };
  std::map<raft::Member, MemberProcesses> known_;
};

}  // namespace parley::node
