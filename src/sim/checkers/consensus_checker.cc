#include "sim/checkers/consensus_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "raft/diagnostics/invariants.h"
#include "raft/membership.h"

namespace parley::sim {

void CoreWatch::turned(const raft::Member& member, const raft::Core& core) {
  Seen& seen = seen_[member];
  seen.core = &core;
  check_invariants(member, seen);
  check_leader(member, seen);
  check_members(member, seen);
  check_commit(member, seen);
  seen.role = core.role();
  seen.term = core.term();
  seen.configuration = core.configuration();
}

void CoreWatch::check_invariants(const raft::Member& member, Seen& seen) {
  std::vector<std::string> broken = raft::broken_invariants(*seen.core);
  if (compares_turns_) {
    if (broken.empty() && seen.before) {
      broken = raft::broken_changes(*seen.before, *seen.core);
    }
    seen.before = *seen.core;
  }
  if (!broken.empty()) {
    history_.report(fmt::format("node {} breaks invariant {}", member.id.value(), broken.front()));
  }
}

void CoreWatch::check_leader(const raft::Member& member, const Seen& seen) {
  const raft::Term term = seen.core->term();
  if (seen.core->role() != raft::Role::leader || (seen.role == raft::Role::leader && seen.term == term)) {
    return;
  }
  const auto [leader, is_new] = leaders_.try_emplace(term, member);
  if (leader->second != member) {
    history_.report(fmt::format("nodes {} and {} both lead term {}", leader->second.id.value(),
                                member.id.value(), term.value()));
  }
  // By the log matching property, a leader that has the newest committed entry also has all earlier ones.
  if (const auto newest = ledger_.newest_committed_before(term)) {
    check_has(member, *seen.core, newest->index, newest->term);
  }
}

// Checks that a leader starts a change only after the previous one is committed, and that it adds or removes
// more than one voter only through a joint configuration (Raft thesis 4.1 and 4.3).
void CoreWatch::check_members(const raft::Member& member, const Seen& seen) {
  const raft::Core& core = *seen.core;
  const raft::Configuration& next = core.configuration();
  if (core.role() != raft::Role::leader || seen.role != raft::Role::leader || seen.term != core.term() ||
      next == seen.configuration) {
    return;
  }
  const raft::Configuration& committed = core.configuration_at(core.commit_index());
  std::vector<raft::Member> changed;
  std::ranges::set_symmetric_difference(seen.configuration.voters, next.voters, std::back_inserter(changed));
  if ((committed != seen.configuration && committed != next) ||
      (changed.size() > 1 && !raft::is_joint(seen.configuration) && !raft::is_joint(next))) {
    history_.report(
        fmt::format("node {} changes the members before the last change is committed, or more of "
                    "them at once than it may",
                    member.id.value()));
  }
}

void CoreWatch::check_has(const raft::Member& leader, const raft::Core& core, raft::Index index,
                          raft::Term term) {
  if (index > core.compaction().index && core.term_at(index) != term) {
    history_.report(fmt::format("node {} leads term {} without the committed entry {}", leader.id.value(),
                                core.term().value(), index.value()));
  }
}

// Within one iteration a leader may commit and then change the configuration or step down. So the commit is
// valid if it fits the role and configuration from either before or after the iteration.
void CoreWatch::check_commit(const raft::Member& member, const Seen& seen) {
  const raft::Core& core = *seen.core;
  const raft::Index commit = core.commit_index();
  if (commit <= ledger_.committed()) {
    return;
  }
  const bool leads = core.role() == raft::Role::leader;
  if (!leads && seen.role != raft::Role::leader) {
    history_.report(fmt::format("node {} takes entry {} for committed, and no leader does", member.id.value(),
                                commit.value()));
    return;
  }
  const raft::Term committed_in = leads ? core.term() : seen.term;
  const raft::Term term = core.term_at(commit).value_or(raft::Term());
  if (term != committed_in) {
    history_.report(fmt::format("node {} leads term {} and commits entry {} of term {} by counting",
                                member.id.value(), committed_in.value(), commit.value(), term.value()));
  }
  if (!ledger_.is_on_majority(seen.configuration, commit, term) &&
      !ledger_.is_on_majority(core.configuration(), commit, term)) {
    history_.report(fmt::format("node {} commits entry {}, which is not on the disks of a majority",
                                member.id.value(), commit.value()));
  }
  for (raft::Index index = ledger_.committed().next(); index <= commit; index = index.next()) {
    ledger_.commits(core.term_at(index).value_or(raft::Term()), committed_in);
  }
  check_later_leaders(commit, term, committed_in);
}

void CoreWatch::check_later_leaders(raft::Index index, raft::Term term, raft::Term committed_in) {
  for (const auto& [other, seen] : seen_) {
    if (seen.role == raft::Role::leader && seen.term > committed_in) {
      check_has(other, *seen.core, index, term);
    }
  }
}

}  // namespace parley::sim
