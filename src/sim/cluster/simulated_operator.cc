#include "sim/cluster/simulated_operator.h"

#include <algorithm>
#include <array>
#include <variant>

#include "raft/membership.h"

namespace parley::sim {
namespace {

constexpr Duration kOrderLimit{400'000};
constexpr Duration kAtMostOpen = 3 * kOrderLimit;  // Allows for a node with a slow clock.
constexpr Duration kNoticedAfter{1'000'000};
constexpr std::size_t kMostNodes = 9;  // The largest possible cluster.
constexpr std::size_t kMostAdded = 4;
constexpr std::size_t kFewestMembers = 3;

bool has_id(const std::vector<raft::Member>& members, base::NodeId id) {
  return std::ranges::find(members, id, &raft::Member::id) != members.end();
}

const char* outcome_of(const node::OrderOutcome& outcome) {
  if (std::holds_alternative<node::OrderRefused>(outcome)) {
    return "refused";
  }
  return std::holds_alternative<node::OrderUnknown>(outcome) ? "begun, and nobody knows more" : "done";
}

}  // namespace

void Operator::order(const node::ClusterOrder& order) {
  ShippedNode* const leader = cluster_.leader();
  if (leader == nullptr) {
    return;
  }
  orders_open_until_ = cluster_.scheduler.now() + kAtMostOpen;
  leader->change_cluster(order, kOrderLimit, [this](const node::OrderOutcome& outcome) {
    cluster_.story.tell("the order is {}", outcome_of(outcome));
  });
}

void Operator::order_departure(const node::ClusterOrder& order, base::NodeId leaving,
                               node::Departure departure) {
  ShippedNode* const leader = cluster_.leader();
  if (files_ == nullptr || leader == nullptr) {
    this->order(order);
    return;
  }
  orders_open_until_ = cluster_.scheduler.now() + kAtMostOpen;
  leader->survey_blobs(
      kOrderLimit, [this, order, leaving, departure, leader,
                    expires_at = orders_open_until_](const base::Result<blobs::Reports>& reports) {
        const auto survive = node::check_files_survive(*reports, leader->status(), leaving, departure);
        if (!survive) {
          cluster_.story.tell("{}", survive.error().message);
          cluster_.history.meets("departure_refused_for_files");
        } else if (cluster_.scheduler.now() < expires_at) {
          this->order(order);
        }
      });
}

bool Operator::misses_disk(base::NodeId other_than) const {
  return std::ranges::any_of(cluster_.ledger.deciding(), [&](const raft::Configuration& configuration) {
    return std::ranges::any_of(raft::all_members(configuration), [&](const raft::Member& member) {
      return member.id != other_than && raft::is_voter(configuration, member) &&
             cluster_.ledger.is_lost(member);
    });
  });
}

bool Operator::may_lose(const ShippedNode& node) const {
  const auto is_well = [&](const raft::Member& member) {
    return member.id != node.id() && cluster_.ledger.has_all_committed(member);
  };
  // If the node is only a learner, it may be promoted at any moment, so it counts as one more voter.
  const auto goes_on = [&](const std::vector<raft::Member>& voters) {
    const bool votes = has_id(voters, node.id());
    return 2 * static_cast<std::size_t>(std::ranges::count_if(voters, is_well)) >
           voters.size() + (votes ? 0 : 1);
  };
  const std::vector<raft::Configuration> deciding = cluster_.ledger.deciding();
  return !deciding.empty() && cluster_.scheduler.now() >= orders_open_until_ && !misses_disk(node.id()) &&
         may_lose_files() && std::ranges::all_of(deciding, [&](const raft::Configuration& configuration) {
           return goes_on(configuration.voters) &&
                  (configuration.outgoing_voters.empty() || goes_on(configuration.outgoing_voters));
         });
}

bool Operator::replace_disk(ShippedNode& node) {
  if (!may_lose(node)) {
    return false;
  }
  if (files_ != nullptr) {
    files_->check_copies();
    cluster_.history.meets("wiped_with_files");
  }
  node.die(Death::power_failed);
  node.wipe();
  cluster_.story.tell_of(node.id(), "has a new disk");
  if (rng_.coin()) {
    cluster_.scheduler.after(kNoticedAfter, [this, id = node.id()] {
      if (!misses_disk(id)) {
        cluster_.story.tell_of(id, "is to be replaced");
        order_departure(node::ReplaceNode{id}, id, node::Departure::replacement);
      }
    });
  }
  return true;
}

bool Operator::add_node() {
  if (cluster_.nodes.size() >= std::min(kMostNodes, cluster_.world.listed.size() + kMostAdded)) {
    return false;
  }
  ShippedNode& node = cluster_.add_node();
  cluster_.story.tell_of(node.id(), "is new, and is to join");
  node.start();
  if (rng_.coin()) {
    order(node::AddNode{node.id(), peer_address_of(node.id())});
  }
  return true;
}

bool Operator::remove_node() {
  const std::vector<ShippedNode*> candidates = members();
  if (candidates.size() <= kFewestMembers || misses_disk({}) || cluster_.leader() == nullptr) {
    return false;
  }
  const base::NodeId id = rng_.pick(candidates)->id();
  to_leave_.insert(id);
  cluster_.story.tell_of(id, "is to be removed");
  order_departure(node::RemoveNode{.id = id, .force = rng_.coin()}, id, node::Departure::removal);
  return true;
}

bool Operator::transfer_leadership() {
  const base::NodeId to = rng_.chance(30) ? base::NodeId() : rng_.pick(cluster_.nodes)->id();
  cluster_.story.tell("{} is to lead", to.value());
  order(node::TransferLeadership{to});
  return true;
}

void Operator::verify_states() {
  ShippedNode* const leader = cluster_.leader();
  if (leader == nullptr) {
    return;
  }
  leader->change_cluster(node::VerifyStates{}, kOrderLimit, [this](const node::OrderOutcome& outcome) {
    const auto* const compared = std::get_if<node::StatesCompared>(&outcome);
    if (compared != nullptr && std::ranges::any_of(compared->nodes, [](const node::ComparedNode& node) {
          return node.likeness == node::Likeness::differs || node.likeness == node::Likeness::disputed;
        })) {
      cluster_.history.report("nodes find that their states differ");
    }
  });
}

std::vector<ShippedNode*> Operator::members() const {
  std::vector<ShippedNode*> all = cluster_.everybody();
  std::erase_if(all, [this](const ShippedNode* node) { return to_leave_.contains(node->id()); });
  return all;
}

// Every learner outside the set counts as a failed voter, because it may be promoted just as it fails.
std::vector<ShippedNode*> Operator::draw_majority() {
  std::vector<ShippedNode*> order = cluster_.everybody();
  rng_.shuffle(order);
  std::vector<ShippedNode*> drawn;
  const auto is_drawn = [&](const raft::Member& member) {
    return !cluster_.ledger.is_lost(member) &&
           std::ranges::find(drawn, member.id, &ShippedNode::id) != drawn.end();
  };
  const auto goes_on = [&](const raft::Configuration& configuration) {
    const auto& learners = configuration.learners;
    const auto may_vote =
        learners.size() - static_cast<std::size_t>(std::ranges::count_if(learners, is_drawn));
    return std::ranges::all_of(std::array{&configuration.voters, &configuration.outgoing_voters},
                               [&](const std::vector<raft::Member>* voters) {
                                 const auto count = std::ranges::count_if(*voters, is_drawn);
                                 return voters->empty() ||
                                        2 * static_cast<std::size_t>(count) > voters->size() + may_vote;
                               });
  };
  const std::vector<raft::Configuration> deciding = cluster_.ledger.deciding();
  while (drawn.size() < order.size() && !std::ranges::all_of(deciding, goes_on)) {
    drawn.push_back(order[drawn.size()]);
  }
  return drawn;
}

std::vector<ShippedNode*> Operator::voters() const {
  std::vector<ShippedNode*> all = cluster_.everybody();
  std::erase_if(all, [this](const ShippedNode* node) {
    return std::ranges::none_of(cluster_.ledger.deciding(), [node](const raft::Configuration& configuration) {
      return has_id(configuration.voters, node->id());
    });
  });
  return all;
}

bool Operator::has_what_it_wants() const {
  const std::vector<raft::Configuration> deciding = cluster_.ledger.deciding();
  if (deciding.size() != 1 || raft::is_joint(deciding.front()) || !deciding.front().learners.empty()) {
    return false;
  }
  const std::vector<raft::Member>& voters = deciding.front().voters;
  return std::ranges::none_of(voters,
                              [this](const raft::Member& voter) { return cluster_.ledger.is_lost(voter); }) &&
         std::ranges::all_of(members(),
                             [&voters](const ShippedNode* node) { return has_id(voters, node->id()); });
}

}  // namespace parley::sim
