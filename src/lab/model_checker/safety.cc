#include "lab/model_checker/safety.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <boost/container_hash/hash.hpp>
#include <string>
#include <tuple>

#include "raft/diagnostics/describe.h"

namespace parley::lab::model_checker {
namespace {

std::string node_name(NodeIndex node) { return raft::describe(member_of(node)); }

// Returns true if `nodes` are a quorum of `voters`. The checker does not use raft/quorum.h, because it would
// then miss any bug in that code.
bool is_quorum(NodeSet nodes, const Voters& voters) {
  const auto is_majority_of = [nodes](unsigned half) {
    return half == 0 || 2 * std::popcount(half & nodes) > std::popcount(half);
  };
  return is_majority_of(voters.incoming) && is_majority_of(voters.outgoing);
}

NodeSet nodes_that_synced(const LogTable& logs, const ObservedStep& step, LogId log) {
  NodeSet holders = 0;
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    if (logs.starts_with(step.nodes[node].synced_log, log)) {
      holders |= only(node);
    }
  }
  return holders;
}

std::optional<Problem> record_leader(const ObservedStep& step, History& history) {
  const NodeFacts& actor = step.nodes[step.actor];
  if (actor.role != raft::Role::leader) {
    return std::nullopt;
  }
  NodeSet& leaders = history.leaders[actor.term];
  leaders |= only(step.actor);
  if (leaders == only(step.actor)) {
    return std::nullopt;
  }
  const std::vector<raft::Member> both = members_of(leaders);
  return Problem{Property::election_safety,
                 fmt::format("{} and {} were both elected in term {}", raft::describe(both[0]),
                             raft::describe(both[1]), actor.term)};
}

std::optional<Problem> record_commit(const LogTable& logs, const ObservedStep& step, History& history) {
  const NodeFacts& actor = step.nodes[step.actor];
  for (std::size_t term = actor.term; term < history.commits.size(); ++term) {
    history.commits[term] = std::max(history.commits[term], actor.commit);
  }
  const LogId committed = logs.prefix(actor.log, actor.commit);
  if (logs.starts_with(history.committed, committed)) {
    return std::nullopt;
  }
  if (!logs.starts_with(committed, history.committed)) {
    return Problem{
        Property::state_machine_safety,
        fmt::format("{} commits {}, but {} was committed before", node_name(step.actor),
                    describe_log(logs.entries(committed)), describe_log(logs.entries(history.committed)))};
  }
  history.committed = committed;
  // Record which voters committed the entries. One step can both append a configuration and commit entries,
  // in either order. So use the voters from before the step if a quorum of them has synced the entries, and
  // otherwise the voters from after the step.
  const bool used_earlier_voters =
      is_quorum(nodes_that_synced(logs, step, committed), step.actor_before.voters);
  history.committed_by = used_earlier_voters ? step.actor_before.voters : actor.voters;
  return std::nullopt;
}

std::optional<Problem> check_log_matching(const LogTable& logs, const ObservedStep& step) {
  const LogId log = step.nodes[step.actor].log;
  if (log == step.actor_before.log) {
    return std::nullopt;
  }
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    const LogId other = step.nodes[node].log;
    for (std::size_t index = std::min(logs.length(log), logs.length(other)); index > 0; --index) {
      if (logs.prefix(log, index) == logs.prefix(other, index)) {
        break;
      }
      if (logs.entries(log)[index - 1].term != logs.entries(other)[index - 1].term) {
        continue;
      }
      return Problem{
          Property::log_matching,
          fmt::format("{} and {} have the same term at index {}, but their logs differ up to there",
                      node_name(step.actor), node_name(node), index)};
    }
  }
  return std::nullopt;
}

std::optional<Problem> check_leader_completeness(const LogTable& logs, const ObservedStep& step,
                                                 const History& history) {
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    const NodeFacts& leader = step.nodes[node];
    if (leader.role != raft::Role::leader) {
      continue;
    }
    const LogId required = logs.prefix(history.committed, history.commits[leader.term]);
    if (logs.starts_with(leader.log, required)) {
      continue;
    }
    return Problem{
        Property::leader_completeness,
        fmt::format("{} leads term {} with the log {}, but {} is committed", node_name(node), leader.term,
                    describe_log(logs.entries(leader.log)), describe_log(logs.entries(required)))};
  }
  return std::nullopt;
}

std::optional<Problem> check_durability(const LogTable& logs, const ObservedStep& step,
                                        const History& history) {
  if (is_quorum(nodes_that_synced(logs, step, history.committed), history.committed_by)) {
    return std::nullopt;
  }
  return Problem{Property::durability, fmt::format("{} is committed, but is not synced on a quorum",
                                                   describe_log(logs.entries(history.committed)))};
}

}  // namespace

std::size_t hash_value(const History& history) {
  return boost::hash_value(std::tie(history.leaders, history.commits, history.committed,
                                    history.committed_by.incoming, history.committed_by.outgoing));
}

History initial_history(const NodeFacts& node) {
  History history{.committed = node.log, .committed_by = node.voters};
  history.commits.fill(node.commit);
  return history;
}

void forget_terms_before(History& history, std::uint8_t term) {
  std::fill_n(history.leaders.begin(), term, 0);
  std::fill_n(history.commits.begin(), term, 0);
}

std::optional<Problem> check_step(const LogTable& logs, const ObservedStep& step, History& history) {
  if (auto problem = record_leader(step, history)) {
    return problem;
  }
  if (auto problem = check_log_matching(logs, step)) {
    return problem;
  }
  if (auto problem = record_commit(logs, step, history)) {
    return problem;
  }
  if (auto problem = check_leader_completeness(logs, step, history)) {
    return problem;
  }
  return check_durability(logs, step, history);
}

}  // namespace parley::lab::model_checker
