#include "blobs/catch_up.h"

#include <algorithm>

namespace parley::blobs {
namespace {

// Without a limit, one lost blob and one peer that keeps restarting would keep this node out of service.
constexpr unsigned kMaxRepeatedRounds = 2;

}  // namespace

void CatchUp::begin() {
  phase_ = Phase::own_round;
  required_ = patrol_.request_round();
  repeats_left_ = kMaxRepeatedRounds;
}

bool CatchUp::step() {
  if (phase_ != Phase::own_round || !patrol_.has_finished(required_)) {
    return false;
  }
  const Report report = patrol_.report_of(required_);
  if (report.lacking > 0 && patrol_.have_links_changed() && repeats_left_ > 0) {
    // A peer that connected during the round was not asked for the blobs that the round had already passed.
    --repeats_left_;
    required_ = patrol_.request_round();
    return false;
  }
  phase_ = report.blobs == 0 ? Phase::none : Phase::rounds_of_peers;
  return phase_ == Phase::rounds_of_peers;
}

void CatchUp::on_peers_answered() {
  if (phase_ == Phase::rounds_of_peers) {
    phase_ = Phase::none;
  }
}

bool CatchUp::is_behind() const {
  return phase_ != Phase::none || !patrol_.has_finished(required_) || patrol_.is_refilling();
}

bool CatchUp::stay_behind_until(RoundNumber round) {
  if (!is_behind()) {
    return false;
  }
  required_ = std::max(required_, round);
  return true;
}

}  // namespace parley::blobs
