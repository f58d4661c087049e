// Tests LogChecker's rule that a node applies an entry only after it has stored the term in which the entry
// was committed. The simulator's seeds rarely reach the cases in which two leaders commit the same entry, so
// these tests set up those cases directly.
#include "sim/checkers/log_checker.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "sim/environment/scheduler.h"

namespace parley::sim {
namespace {

using raft::Index;
using raft::Term;

// Sets up one follower whose log has two entries of term 1. The leader of term 3 has committed both entries.
class StoredTermCheck : public ::testing::Test {
 protected:
  StoredTermCheck() {
    checker_.on_opened(follower_, {}, Index());
    store({.hard_state = raft::HardState{.term = Term(1)}, .entries = {entry_at(1), entry_at(2)}});
    checker_.on_commit(Term(1), Term(3));
    checker_.on_commit(Term(1), Term(3));
  }

  static raft::Entry entry_at(std::uint64_t index) { return {.index = Index(index), .term = Term(1)}; }

  void store(const raft::StorageBatch& batch) { checker_.on_stored(follower_, std::vector{batch}); }
  void store_term(Term term) { store({.hard_state = raft::HardState{.term = term}}); }

  // Applies the entry on the follower. Returns the run's first violation, or an empty string if it has none.
  std::string apply_entry(std::uint64_t index) {
    checker_.on_apply(follower_, entry_at(index));
    return history_.violation().value_or("");
  }

  const raft::Member follower_{.id = base::NodeId(1), .incarnation = base::Incarnation(1)};
  Scheduler scheduler_;
  Trace trace_{scheduler_, nullptr};
  HistoryChecker history_{trace_};
  LogChecker checker_{history_, {}};
};

TEST_F(StoredTermCheck, ReportsAnEntryAppliedBeforeTheCommittingTermIsStored) {
  store_term(Term(2));
  EXPECT_EQ(apply_entry(1),
            "node 1 applied entry 1, which was committed in term 3, but has stored only term 2");
}

TEST_F(StoredTermCheck, AcceptsAnEntryAppliedAfterTheCommittingTermIsStored) {
  store_term(Term(3));
  EXPECT_EQ(apply_entry(1), "");
}

TEST_F(StoredTermCheck, AcceptsTheTermOfADeposedLeaderThatAlsoCommittedTheEntries) {
  checker_.on_commit_repeated(Index(2), Term(1));
  EXPECT_EQ(apply_entry(1), "");
  EXPECT_EQ(apply_entry(2), "");
}

TEST_F(StoredTermCheck, StillRequiresTheLaterTermBeyondTheDeposedLeadersCommitIndex) {
  checker_.on_commit_repeated(Index(1), Term(1));
  EXPECT_EQ(apply_entry(1), "");
  EXPECT_EQ(apply_entry(2),
            "node 1 applied entry 2, which was committed in term 3, but has stored only term 1");
}

TEST_F(StoredTermCheck, KeepsTheEarlierTermWhenALaterLeaderRepeatsTheCommit) {
  checker_.on_commit_repeated(Index(2), Term(4));
  store_term(Term(3));
  EXPECT_EQ(apply_entry(1), "");
}

}  // namespace
}  // namespace parley::sim
