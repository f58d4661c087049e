#include "sim/faults/old_copy_restorer.h"

#include <algorithm>

namespace parley::sim {
namespace {

constexpr Duration kMinCopyAge{400'000};
constexpr Duration kMaxCopyAge{2'000'000};
constexpr Duration kStallTime{400'000};
// The time that the nodes are given to save their peers' durable positions in their logs.
constexpr Duration kPositionsSavedWithin{2'500'000};
constexpr Duration kOutageTime{800'000};

}  // namespace

void OldCopyRestorer::after(Duration wait, const std::shared_ptr<const Copy>& copy, Step next) {
  cluster_.scheduler.after(wait, [this, copy, next = std::move(next), round = round_] {
    if (round == round_) {
      next(copy);
    }
  });
}

bool OldCopyRestorer::begin(SimulatedNode& node) {
  if (!node.is_running() || needs_quiet_period() || node.log_end().is_none()) {
    return false;
  }
  ++round_;
  const auto copy = std::make_shared<const Copy>(
      Copy{.node = &node, .member = node.member(), .end = node.log_end(), .disk = node.copy_disk()});
  cluster_.trace.record_for(node.id(), "has its data folder copied; its log ends at entry {}",
                            copy->end.value());
  after(rng_.between(kMinCopyAge, kMaxCopyAge), copy,
        [this](const auto& same_copy) { stall_followers(same_copy); });
  return true;
}

bool OldCopyRestorer::is_same_member_running(const Copy& copy) const {
  return copy.node->is_running() && copy.node->member() == copy.member;
}

// Stalls the disks of enough followers to form a majority with the copied node. These followers still learn
// how far that node has stored its log, but they do not store the new entries themselves.
void OldCopyRestorer::stall_followers(const std::shared_ptr<const Copy>& copy) {
  const SimulatedNode* const leader = cluster_.leader();
  const std::vector<SimulatedNode*> voters = operator_.voters();
  stalled_followers_.clear();
  if (!is_same_member_running(*copy) || leader == nullptr || !operator_.is_membership_settled() ||
      cluster_.scheduler.now() < crash_possible_until_) {
    return;
  }
  for (SimulatedNode* const node : voters) {
    if (node != copy->node && node != leader && node->is_running() &&
        stalled_followers_.size() < voters.size() / 2) {
      stalled_followers_.push_back(node);
      node->stall_disk(kStallTime);
    }
  }
  quiet_until_ = cluster_.scheduler.now() + kStallTime + kPositionsSavedWithin;
  after(kStallTime - Duration(1'000), copy,
        [this](const auto& same_copy) { restore_during_outage(same_copy); });
}

// Restores the old copy of a node's data folder at the worst moment. The restored node then lacks the newest
// entries, and so do the followers that stall_followers() chose. Together, these nodes form a majority. All
// other nodes lose power, so only rollback detection keeps that outdated majority from electing a leader. If
// this situation cannot be created safely any more, for example because a stalled follower is down, calls
// restore_without_outage() instead.
void OldCopyRestorer::restore_during_outage(const std::shared_ptr<const Copy>& copy) {
  SimulatedNode* const leader = cluster_.leader();
  const bool is_rollback_detectable =
      stalled_followers_.size() == operator_.voters().size() / 2 &&
      std::ranges::all_of(stalled_followers_, [&](const SimulatedNode* node) {
        return node->is_running() && node->known_stored_index(copy->member) > copy->end;
      });
  if (!is_same_member_running(*copy) || leader == nullptr || leader == copy->node ||
      !is_rollback_detectable || !operator_.files_allow_wipe()) {
    quiet_until_ = Time(0);
    restore_without_outage(*copy);
    return;
  }
  for (SimulatedNode* const node : cluster_.all_nodes()) {
    if (node != copy->node && node->is_running() &&
        std::ranges::find(stalled_followers_, node) == stalled_followers_.end()) {
      cluster_.trace.record_for(node->id(), "loses power");
      node->crash(CrashKind::power_failed);
      after(kOutageTime, copy, [node](const auto&) {
        if (!node->is_running()) {
          node->start();
        }
      });
    }
  }
  restore(*copy);
}

// Restores the old copy of the data folder, but only if the rollback can be detected: all other nodes must be
// running, and must have recorded that the node's log was longer than it is in the copy.
void OldCopyRestorer::restore_without_outage(const Copy& copy) {
  const auto nodes = cluster_.all_nodes();
  const bool is_rollback_detectable = std::ranges::all_of(nodes, [&copy](const SimulatedNode* node) {
    return node == copy.node || (node->is_running() && node->known_stored_index(copy.member) > copy.end);
  });
  if (is_rollback_detectable && is_same_member_running(copy) &&
      cluster_.scheduler.now() >= crash_possible_until_ && operator_.may_wipe(*copy.node)) {
    quiet_until_ = cluster_.scheduler.now() + kPositionsSavedWithin;
    restore(copy);
  }
}

void OldCopyRestorer::restore(const Copy& copy) {
  cluster_.trace.record_for(copy.node->id(), "is restored from an old copy whose log ends at entry {}",
                            copy.end.value());
  copy.node->crash(CrashKind::power_failed);
  copy.node->restore_disk(copy.member, copy.disk);
  copy.node->start();
}

}  // namespace parley::sim
