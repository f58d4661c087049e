#include "sim/faults/old_copy_restorer.h"

#include <algorithm>

namespace parley::sim {
namespace {

constexpr Duration kYoungest{400'000};
constexpr Duration kOldest{2'000'000};
constexpr Duration kHeldUp{400'000};
// After this long, the nodes have certainly saved their peers' durable positions in their logs.
constexpr Duration kRemembered{2'500'000};
constexpr Duration kAway{800'000};

}  // namespace

void OldCopies::after(Duration wait, const std::shared_ptr<const Copy>& copy, Later next) {
  cluster_.scheduler.after(wait, [this, copy, next = std::move(next), round = round_] {
    if (round == round_) {
      next(copy);
    }
  });
}

bool OldCopies::begin(ShippedNode& node) {
  if (!node.runs() || wants_peace() || node.log_end().is_none()) {
    return false;
  }
  ++round_;
  const auto copy = std::make_shared<const Copy>(
      Copy{.node = &node, .member = node.member(), .end = node.log_end(), .disk = node.copy_disk()});
  cluster_.story.tell_of(node.id(), "is copied, its log ends at {}", copy->end.value());
  after(rng_.between(kYoungest, kOldest), copy, [this](const auto& what) { hold_up_others(what); });
  return true;
}

bool OldCopies::is_as_before(const Copy& copy) const {
  return copy.node->runs() && copy.node->member() == copy.member;
}

// Stalls the disks of enough followers to form a majority with the copied node. These followers still learn
// how far that node has stored its log, but they do not store the new entries themselves.
void OldCopies::hold_up_others(const std::shared_ptr<const Copy>& copy) {
  const ShippedNode* const leader = cluster_.leader();
  const std::vector<ShippedNode*> voters = operator_.voters();
  laggards_.clear();
  if (!is_as_before(*copy) || leader == nullptr || !operator_.has_what_it_wants() ||
      cluster_.scheduler.now() < death_until_) {
    return;
  }
  for (ShippedNode* const node : voters) {
    if (node != copy->node && node != leader && node->runs() && laggards_.size() < voters.size() / 2) {
      laggards_.push_back(node);
      node->stall_disk(kHeldUp);
    }
  }
  peace_until_ = cluster_.scheduler.now() + kHeldUp + kRemembered;
  after(kHeldUp - Duration(1'000), copy, [this](const auto& what) { put_back(what); });
}

// Cuts the power of all nodes except the stalled followers and restores the copy, so that only rollback
// detection keeps the outdated majority from electing a leader. If the preconditions no longer hold, tries a
// restore without the outage.
void OldCopies::put_back(const std::shared_ptr<const Copy>& copy) {
  ShippedNode* const leader = cluster_.leader();
  const bool is_known = laggards_.size() == operator_.voters().size() / 2 &&
                        std::ranges::all_of(laggards_, [&](const ShippedNode* node) {
                          return node->runs() && node->knows_of(copy->member) > copy->end;
                        });
  if (!is_as_before(*copy) || leader == nullptr || leader == copy->node || !is_known ||
      !operator_.may_lose_files()) {
    peace_until_ = Time(0);
    put_back_alone(*copy);
    return;
  }
  for (ShippedNode* const node : cluster_.everybody()) {
    if (node != copy->node && node->runs() && std::ranges::find(laggards_, node) == laggards_.end()) {
      cluster_.story.tell_of(node->id(), "has no power");
      node->die(Death::power_failed);
      after(kAway, copy, [node](const auto&) {
        if (!node->runs()) {
          node->start();
        }
      });
    }
  }
  replace(*copy);
}

// Restores the copy only if all other nodes are running and know that its log is too short.
void OldCopies::put_back_alone(const Copy& copy) {
  const auto everybody = cluster_.everybody();
  const bool is_known = std::ranges::all_of(everybody, [&copy](const ShippedNode* node) {
    return node == copy.node || (node->runs() && node->knows_of(copy.member) > copy.end);
  });
  if (is_known && is_as_before(copy) && cluster_.scheduler.now() >= death_until_ &&
      operator_.may_lose(*copy.node)) {
    peace_until_ = cluster_.scheduler.now() + kRemembered;
    replace(copy);
  }
}

void OldCopies::replace(const Copy& copy) {
  cluster_.story.tell_of(copy.node->id(), "is put back to entry {}", copy.end.value());
  copy.node->die(Death::power_failed);
  copy.node->put_back(copy.member, copy.disk);
  copy.node->start();
}

}  // namespace parley::sim
