#include "lab/model_checker/visited_states.h"

#include <algorithm>
#include <functional>

namespace parley::lab::model_checker {
namespace {

// The maximum length of each list in `lists_`. add() searches one such list for a state that subsumes the new
// state (see visited_states.h), so this limit makes adding a state take constant time. A state that is
// dropped from a full list subsumes no further states, which makes the search larger but not wrong.
constexpr std::size_t kMaxListLength = 256;

}  // namespace

VisitedStates::VisitedStates(const MessageTable& messages, bool use_subsumption)
    : messages_(&messages), use_subsumption_(use_subsumption) {}

std::optional<StateId> VisitedStates::add(const CanonicalState& state, const Budget& budget, StateId parent,
                                          const Step& step) {
  const std::tuple whole{state.key, state.inboxes, budget};
  if (known_.contains(whole)) {
    return std::nullopt;
  }
  if (use_subsumption_) {
    Listed added{.inboxes = state.inboxes, .budget = budget, .id = static_cast<StateId>(origins_.size())};
    for (NodeIndex node = 0; node < kNodeCount; ++node) {
      added.signatures[node] = messages_->signature(state.inboxes[node]);
    }
    if (!add_unless_subsumed(lists_[state.key], added)) {
      return std::nullopt;
    }
  }
  known_.insert(whole);
  superseded_.push_back(false);
  return origins_.add({.parent = parent, .step = step});
}

bool VisitedStates::add_unless_subsumed(std::vector<Listed>& list, const Listed& added) {
  // Search from the end, because the newest states are the most likely to subsume `added`.
  if (std::any_of(list.rbegin(), list.rend(), [&](const Listed& known) { return subsumes(known, added); })) {
    return false;
  }
  std::erase_if(list, [&](const Listed& known) {
    if (!subsumes(added, known)) {
      return false;
    }
    if (known.id >= first_at_depth_) {
      superseded_[std::to_underlying(known.id)] = true;
    }
    return true;
  });
  if (list.size() == kMaxListLength) {
    list.erase(list.begin());
  }
  list.push_back(added);
  return true;
}

bool VisitedStates::subsumes(const Listed& larger, const Listed& smaller) const {
  std::uint32_t missing = 0;
  for (NodeIndex node = 0; node < kNodeCount; ++node) {
    missing |= smaller.signatures[node] & ~larger.signatures[node];
  }
  if (missing != 0) {
    return false;
  }
  return std::ranges::equal(larger.budget, smaller.budget, std::greater_equal{}) &&
         std::ranges::equal(larger.inboxes, smaller.inboxes, [&](MessageSetId superset, MessageSetId subset) {
           return messages_->includes(superset, subset);
         });
}

std::vector<Step> VisitedStates::path_to(StateId id) const {
  std::vector<Step> path;
  for (; origins_[id].parent != StateId::none; id = origins_[id].parent) {
    path.push_back(origins_[id].step);
  }
  std::ranges::reverse(path);
  return path;
}

}  // namespace parley::lab::model_checker
