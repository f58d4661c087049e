#include "sim/cluster/simulated_operator.h"

#include <algorithm>
#include <array>
#include <variant>

#include "base/cluster_size_limit.h"
#include "raft/membership.h"

namespace parley::sim {
namespace {

constexpr Duration kOperationTimeout{400'000};
// How long the operator treats an admin operation as still in progress. This is longer than the operation's
// timeout, because a node with a slow clock reaches that timeout late.
constexpr Duration kMaxOperationTime = 3 * kOperationTimeout;
constexpr Duration kReplaceDelay{1'000'000};
constexpr std::size_t kMaxAddedNodes = 4;
constexpr std::size_t kMinMembers = 3;

bool has_id(const std::vector<raft::Member>& members, base::NodeId id) {
  return std::ranges::find(members, id, &raft::Member::id) != members.end();
}

const char* outcome_of(const node::AdminOutcome& outcome) {
  if (std::holds_alternative<node::AdminRefused>(outcome)) {
    return "refused";
  }
  return std::holds_alternative<node::AdminOutcomeUnknown>(outcome) ? "outcome unknown" : "done";
}

}  // namespace

void SimulatedOperator::submit(const node::AdminOperation& operation) {
  SimulatedNode* const leader = cluster_.leader();
  if (leader == nullptr) {
    return;
  }
  operation_pending_until_ = cluster_.scheduler.now() + kMaxOperationTime;
  leader->change_cluster(operation, kOperationTimeout, [this](const node::AdminOutcome& outcome) {
    cluster_.trace.record("admin operation: {}", outcome_of(outcome));
  });
}

void SimulatedOperator::submit_departure(const node::AdminOperation& operation, base::NodeId leaving,
                                         node::NodeDeparture departure) {
  SimulatedNode* const leader = cluster_.leader();
  if (files_ == nullptr || leader == nullptr) {
    this->submit(operation);
    return;
  }
  operation_pending_until_ = cluster_.scheduler.now() + kMaxOperationTime;
  leader->survey_blobs(
      kOperationTimeout, [this, operation, leaving, departure, leader, expires_at = operation_pending_until_](
                             const base::Result<blobs::ScrubReports>& reports) {
        if (!reports) {
          cluster_.trace.record("the survey of files failed: {}", reports.error().message);
          return;
        }
        const auto survive = node::check_files_survive(*reports, leader->status(), leaving, departure);
        if (!survive) {
          cluster_.trace.record("{}", survive.error().message);
          cluster_.history.count_event("departure_refused_for_files");
        } else if (cluster_.scheduler.now() < expires_at) {
          this->submit(operation);
        }
      });
}

bool SimulatedOperator::has_lost_voter(base::NodeId other_than) const {
  return std::ranges::any_of(
      cluster_.log_checker.possible_configurations(), [&](const raft::Configuration& configuration) {
        return std::ranges::any_of(raft::all_members(configuration), [&](const raft::Member& member) {
          return member.id != other_than && raft::is_voter(configuration, member) &&
                 cluster_.log_checker.is_lost(member);
        });
      });
}

bool SimulatedOperator::may_wipe(const SimulatedNode& node) const {
  const auto has_all_entries = [&](const raft::Member& member) {
    return member.id != node.id() && cluster_.log_checker.has_all_committed(member);
  };
  // Returns true if, after the wipe, a majority of `voters` would still have all committed entries. If the
  // node to be wiped is a learner, it may be promoted at any moment, so it counts as one more voter.
  const auto keeps_majority = [&](const std::vector<raft::Member>& voters) {
    const bool votes = has_id(voters, node.id());
    return 2 * static_cast<std::size_t>(std::ranges::count_if(voters, has_all_entries)) >
           voters.size() + (votes ? 0 : 1);
  };
  const std::vector<raft::Configuration> configurations = cluster_.log_checker.possible_configurations();
  return !configurations.empty() && cluster_.scheduler.now() >= operation_pending_until_ &&
         !has_lost_voter(node.id()) && files_allow_wipe() &&
         std::ranges::all_of(configurations, [&](const raft::Configuration& configuration) {
           return keeps_majority(configuration.voters) &&
                  (configuration.outgoing_voters.empty() || keeps_majority(configuration.outgoing_voters));
         });
}

bool SimulatedOperator::replace_disk(SimulatedNode& node) {
  if (!may_wipe(node)) {
    return false;
  }
  if (files_ != nullptr) {
    files_->check_copies();
    cluster_.history.count_event("wiped_with_files");
  }
  node.crash(CrashKind::power_failed);
  node.wipe();
  cluster_.trace.record_for(node.id(), "gets a new, empty disk");
  if (rng_.coin()) {
    cluster_.scheduler.after(kReplaceDelay, [this, id = node.id()] {
      if (!has_lost_voter(id)) {
        cluster_.trace.record_for(id, "is being replaced by the operator");
        submit_departure(node::ReplaceNode{id}, id, node::NodeDeparture::replacement);
      }
    });
  }
  return true;
}

bool SimulatedOperator::add_node() {
  if (cluster_.nodes.size() >=
      std::min(base::kMaxClusterNodes, cluster_.context.listed.size() + kMaxAddedNodes)) {
    return false;
  }
  SimulatedNode& node = cluster_.add_node();
  cluster_.trace.record_for(node.id(), "starts as a new node and asks to join");
  node.start();
  if (rng_.coin()) {
    submit(node::AddNode{node.id(), peer_address_of(node.id())});
  }
  return true;
}

bool SimulatedOperator::remove_node() {
  const std::vector<SimulatedNode*> candidates = members();
  if (candidates.size() <= kMinMembers || has_lost_voter({}) || cluster_.leader() == nullptr) {
    return false;
  }
  const base::NodeId id = rng_.pick(candidates)->id();
  removal_requested_.insert(id);
  cluster_.trace.record_for(id, "is being removed by the operator");
  submit_departure(node::RemoveNode{.id = id, .force = rng_.coin()}, id, node::NodeDeparture::removal);
  return true;
}

bool SimulatedOperator::transfer_leadership() {
  const base::NodeId to = rng_.chance(30) ? base::NodeId() : rng_.pick(cluster_.nodes)->id();
  cluster_.trace.record("the operator transfers leadership to node {}", to.value());
  submit(node::TransferLeadership{to});
  return true;
}

void SimulatedOperator::verify_states() {
  SimulatedNode* const leader = cluster_.leader();
  if (leader == nullptr) {
    return;
  }
  leader->change_cluster(node::VerifyStates{}, kOperationTimeout, [this](const node::AdminOutcome& outcome) {
    const auto* const compared = std::get_if<node::StatesCompared>(&outcome);
    if (compared != nullptr && std::ranges::any_of(compared->nodes, [](const node::ComparedNode& node) {
          return node.match == node::StateMatch::differs || node.match == node::StateMatch::disputed;
        })) {
      cluster_.history.report_violation("verification found that the states of the nodes differ");
    }
  });
}

std::vector<SimulatedNode*> SimulatedOperator::members() const {
  std::vector<SimulatedNode*> all = cluster_.all_nodes();
  std::erase_if(all, [this](const SimulatedNode* node) { return removal_requested_.contains(node->id()); });
  return all;
}

// Draws nodes at random until they are a majority in every configuration that may be in effect. A learner
// that was not drawn counts as one more voter outside the majority, because it may be promoted at any moment.
std::vector<SimulatedNode*> SimulatedOperator::draw_majority() {
  std::vector<SimulatedNode*> shuffled = cluster_.all_nodes();
  rng_.shuffle(shuffled);
  std::vector<SimulatedNode*> drawn;
  const auto is_drawn = [&](const raft::Member& member) {
    return !cluster_.log_checker.is_lost(member) &&
           std::ranges::find(drawn, member.id, &SimulatedNode::id) != drawn.end();
  };
  const auto keeps_majority = [&](const raft::Configuration& configuration) {
    const auto& learners = configuration.learners;
    const auto other_learners =
        learners.size() - static_cast<std::size_t>(std::ranges::count_if(learners, is_drawn));
    return std::ranges::all_of(std::array{&configuration.voters, &configuration.outgoing_voters},
                               [&](const std::vector<raft::Member>* voters) {
                                 const auto count = std::ranges::count_if(*voters, is_drawn);
                                 return voters->empty() ||
                                        2 * static_cast<std::size_t>(count) > voters->size() + other_learners;
                               });
  };
  const std::vector<raft::Configuration> configurations = cluster_.log_checker.possible_configurations();
  while (drawn.size() < shuffled.size() && !std::ranges::all_of(configurations, keeps_majority)) {
    drawn.push_back(shuffled[drawn.size()]);
  }
  return drawn;
}

std::vector<SimulatedNode*> SimulatedOperator::voters() const {
  std::vector<SimulatedNode*> all = cluster_.all_nodes();
  std::erase_if(all, [this](const SimulatedNode* node) {
    return std::ranges::none_of(cluster_.log_checker.possible_configurations(),
                                [node](const raft::Configuration& configuration) {
                                  return has_id(configuration.voters, node->id());
                                });
  });
  return all;
}

bool SimulatedOperator::is_membership_settled() const {
  const std::vector<raft::Configuration> configurations = cluster_.log_checker.possible_configurations();
  if (configurations.size() != 1 || raft::is_joint(configurations.front()) ||
      !configurations.front().learners.empty()) {
    return false;
  }
  const std::vector<raft::Member>& voters = configurations.front().voters;
  return std::ranges::none_of(
             voters, [this](const raft::Member& voter) { return cluster_.log_checker.is_lost(voter); }) &&
         std::ranges::all_of(members(),
                             [&voters](const SimulatedNode* node) { return has_id(voters, node->id()); });
}

}  // namespace parley::sim
