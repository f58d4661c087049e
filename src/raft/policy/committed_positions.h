// CommittedPositions detects that a member has lost committed entries (docs/protocol.md, rule 14). For each
// member, it records the newest committed entry that the member is known to have stored. No leader ever
// overwrites a committed entry, so such a record stays valid in all later terms.
//
// Use this class together with DurablePositions. That class also covers entries that are not yet committed,
// but its has_lost() misses a rollback once the member has moved on to a later term.
//
// Core works without this class. The Core's owner may create one beside it. Passive; used on the core thread.
#pragma once

#include <map>
#include <vector>

#include "raft/core.h"

namespace parley::raft {

// States that `member` has stored the committed entry with this term and index.
struct CommittedPosition {
  Member member;
  Term term;
  Index index;
  bool operator==(const CommittedPosition&) const = default;
};

class CommittedPositions {
 public:
  // Call this periodically. On a leader, the method records the newest committed entry that each member has
  // stored. In every role, it forgets other nodes that are no longer members.
  void update(const Core& core);
  // Merges in a record that a peer has sent, or that this node saved before a restart.
  void merge(const CommittedPosition& position);

  // Returns true if `member` is known to have stored a committed entry that is newer than the last entry of
  // its log. Entries are compared as in an election: first by term, and then by index.
  [[nodiscard]] bool has_lost(const Member& member, Term last_term, Index last_index) const;
  [[nodiscard]] std::vector<CommittedPosition> all() const;

 private:
  void record_stored(const Core& leader, const Member& member, Index stored);

  std::map<Member, CommittedPosition> positions_;
};

}  // namespace parley::raft
