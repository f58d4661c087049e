#include "sim/checkers/consensus_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "raft/diagnostics/invariants.h"
#include "raft/membership.h"

namespace parley::sim {

void ConsensusChecker::after_iteration(const raft::Member& member, const raft::Core& core) {
  Observation& observed = observations_[member];
  observed.core = &core;
  check_invariants(member, observed);
  check_leader(member, observed);
  check_membership_change(member, observed);
  check_commit(member, observed);
  observed.role = core.role();
  observed.term = core.term();
  observed.configuration = core.configuration();
}

void ConsensusChecker::check_invariants(const raft::Member& member, Observation& observed) {
  std::vector<std::string> broken = raft::broken_invariants(*observed.core);
  if (compares_iterations_) {
    if (broken.empty() && observed.before) {
      broken = raft::broken_changes(*observed.before, *observed.core);
    }
    observed.before = *observed.core;
  }
  if (!broken.empty()) {
    history_.report_violation(
        fmt::format("node {} violates invariant {}", member.id.value(), broken.front()));
  }
}

void ConsensusChecker::check_leader(const raft::Member& member, const Observation& observed) {
  const raft::Term term = observed.core->term();
  if (observed.core->role() != raft::Role::leader ||
      (observed.role == raft::Role::leader && observed.term == term)) {
    return;
  }
  const auto [leader, is_new] = leaders_.try_emplace(term, member);
  if (leader->second != member) {
    history_.report_violation(fmt::format("nodes {} and {} are both leader in term {}",
                                          leader->second.id.value(), member.id.value(), term.value()));
  }
  // By the log matching property, a leader that has the newest committed entry also has all earlier ones.
  if (const auto newest = log_checker_.newest_committed_before(term)) {
    check_leader_has_entry(member, *observed.core, newest->index, newest->term);
  }
}

// Checks that a leader starts a change only after the previous one is committed, and that it adds or removes
// more than one voter only through a joint configuration (Raft thesis 4.1 and 4.3).
void ConsensusChecker::check_membership_change(const raft::Member& member, const Observation& observed) {
  const raft::Core& core = *observed.core;
  const raft::Configuration& next = core.configuration();
  if (core.role() != raft::Role::leader || observed.role != raft::Role::leader ||
      observed.term != core.term() || next == observed.configuration) {
    return;
  }
  const raft::Configuration& committed = core.configuration_at(core.commit_index());
  std::vector<raft::Member> changed;
  std::ranges::set_symmetric_difference(observed.configuration.voters, next.voters,
                                        std::back_inserter(changed));
  if ((committed != observed.configuration && committed != next) ||
      (changed.size() > 1 && !raft::is_joint(observed.configuration) && !raft::is_joint(next))) {
    history_.report_violation(
        fmt::format("node {} changed the configuration before the previous change was committed, or changed "
                    "several voters without joint consensus",
                    member.id.value()));
  }
}

void ConsensusChecker::check_leader_has_entry(const raft::Member& leader, const raft::Core& core,
                                              raft::Index index, raft::Term term) {
  if (index > core.compaction().index && core.term_at(index) != term) {
    history_.report_violation(fmt::format("node {} is leader in term {} but lacks committed entry {}",
                                          leader.id.value(), core.term().value(), index.value()));
  }
}

// Checks the node's commit index if it is higher than any seen so far. The node must be a leader, and the
// entry at that index must be from the leader's own term and be stored on a majority of the voters. Within
// one iteration a leader may commit and then change the configuration or step down. So the commit is valid if
// it fits the role and configuration from either before or after the iteration.
//
// If the checker has already seen this commit index or a higher one, the checks are skipped. A leader's
// commit is then only reported to LogChecker::on_commit_repeated(), which explains why it matters.
void ConsensusChecker::check_commit(const raft::Member& member, const Observation& observed) {
  const raft::Core& core = *observed.core;
  const raft::Index commit = core.commit_index();
  const bool leads = core.role() == raft::Role::leader;
  const raft::Term committed_in = leads ? core.term() : observed.term;
  if (commit <= log_checker_.committed()) {
    if (leads || observed.role == raft::Role::leader) {
      log_checker_.on_commit_repeated(commit, committed_in);
    }
    return;
  }
  if (!leads && observed.role != raft::Role::leader) {
    history_.report_violation(
        fmt::format("node {} considers entry {} committed, but no leader has committed it", member.id.value(),
                    commit.value()));
    return;
  }
  const raft::Term term = core.term_at(commit).value_or(raft::Term());
  if (term != committed_in) {
    history_.report_violation(fmt::format(
        "node {}, leader in term {}, committed entry {} of the older term {} by counting replicas",
        member.id.value(), committed_in.value(), commit.value(), term.value()));
  }
  if (!log_checker_.is_on_majority(observed.configuration, commit, term) &&
      !log_checker_.is_on_majority(core.configuration(), commit, term)) {
    history_.report_violation(fmt::format("node {} committed entry {}, which a majority has not stored",
                                          member.id.value(), commit.value()));
  }
  for (raft::Index index = log_checker_.committed().next(); index <= commit; index = index.next()) {
    log_checker_.on_commit(core.term_at(index).value_or(raft::Term()), committed_in);
  }
  check_later_leaders(commit, term, committed_in);
}

void ConsensusChecker::check_later_leaders(raft::Index index, raft::Term term, raft::Term committed_in) {
  for (const auto& [other, observed] : observations_) {
    if (observed.role == raft::Role::leader && observed.term > committed_in) {
      check_leader_has_entry(other, *observed.core, index, term);
    }
  }
}

}  // namespace parley::sim
