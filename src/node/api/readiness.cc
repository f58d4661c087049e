#include "node/api/readiness.h"

#include <algorithm>

namespace parley::node {
namespace {

// Returns true if the cluster has one voter and one learner. The second node of a cluster stays a learner
// until a third joins, so its readiness must not depend on its promotion.
bool is_second_of_two(const NodeStatus& status) {
  return status.nodes.size() == 2 && std::ranges::count_if(status.nodes, &MemberStatus::is_voter) == 1;
}

}  // namespace

bool is_confirmed_voter(const NodeStatus& status) {
  return !status.is_promotion_pending &&
         std::ranges::any_of(status.nodes, [&status](const MemberStatus& node) {
           return node.id == status.self && node.is_voter;
         });
}

std::vector<std::string> why_not_ready(const NodeStatus& status) {
  std::vector<std::string> reasons;
  if (status.cluster_id == base::ClusterId()) {
    reasons.emplace_back("no cluster yet: waiting for the other nodes");
  } else if (status.leader.is_none()) {
    reasons.emplace_back("no leader");
  } else if (!is_confirmed_voter(status) && !is_second_of_two(status)) {
    // A rolling restart stops the next node as soon as this one is ready. If this node were not a voter yet,
    // that could leave the cluster without a majority.
    reasons.emplace_back("this node is not a voter yet: it must catch up first");
  }
  if (!status.as_of.age_ms) {
    reasons.emplace_back("this node has not reached a majority since it started");
  }
  if (!status.trouble.empty()) {
    reasons.push_back(status.trouble);
  }
  if (status.blob_state == BlobState::catching_up) {
    reasons.emplace_back(
        "this node is comparing its files with the other nodes and copying the missing ones");
  } else if (status.blob_state == BlobState::unconfirmed && reasons.empty()) {
    reasons.emplace_back("this node has not caught up with the leader yet");
  }
  return reasons;
}

}  // namespace parley::node
