// DurablePositions detects that a member's log has been rolled back (docs/protocol.md, rule 14). It records
// the highest (term, index) that each member is known to have stored, and the members exchange these records.
// If a member later has an older term, or a shorter log in the same term, it has lost data that it
// acknowledged: its data folder was restored from an old copy, or its disk ignored a sync. Such a member must
// not vote. This class misses a rollback once the member has reached a later term (see CommittedPositions).
//
// Core works without this class. The Core's owner may create one beside it. Passive; used on the core thread.
#pragma once

#include <map>
#include <vector>

#include "raft/core.h"

namespace parley::raft {

// A lower bound on what `member` has on its disk: it had stored the term `term`, and its log up to `index`.
// This is known because the member led that term, or acknowledged the entries to that term's leader.
//
// While the member stays in `term`, its log never ends before `index`. In a later term the log may be
// shorter, because a new leader can overwrite uncommitted entries with entries from its own log. Those
// replacements may even have been created in earlier terms than the overwritten entries, so the term of the
// member's last entry can decrease too.
struct DurablePosition {
  Member member;
  Term term;
  Index index;
  bool operator==(const DurablePosition&) const = default;
};

class DurablePositions {
 public:
  // Starts with the records in `saved`, such as an earlier result of all(). If `saved` lists a member more
  // than once, the highest position is kept.
  DurablePositions(const Member& self, const std::vector<DurablePosition>& saved);

  // Call this periodically. On a leader, the method records how far each member has stored the log. In every
  // role, it erases the records of other nodes that are no longer members.
  void observe(const Core& core);
  // Merges in the records that a peer has sent.
  void merge(const std::vector<DurablePosition>& known);

  // Returns true if `member` is known to have lost data. `term` is the member's current term, and `last` is
  // the last index of its log. Data was lost if the member's record has a newer term, or the same term and a
  // higher index.
  [[nodiscard]] bool has_lost(const Member& member, Term term, Index last) const;
  [[nodiscard]] std::vector<DurablePosition> all() const;
  // Returns the recorded index of `member`, or 0 if there is no record.
  [[nodiscard]] Index index_of(const Member& member) const;

  // Deprecated names from the 0.1 releases (see deprecated.h).
  void look(const Core& core) { observe(core); }
  void hear(const std::vector<DurablePosition>& known) { merge(known); }

 private:
  struct TermAndIndex {
    Term term;
    Index index;
    auto operator<=>(const TermAndIndex&) const = default;
  };
  void raise(const Member& member, const TermAndIndex& position);

  Member self_;
  std::map<Member, TermAndIndex> positions_;
};

}  // namespace parley::raft
