#include "blobs/catch_up.h"

#include <algorithm>

namespace parley::blobs {
namespace {

// A catch-up repeats its scrubber round if blobs are still missing and the set of connected peers has
// changed, because a newly connected peer may have those blobs. This constant limits the number of
// repetitions. Without a limit, one lost blob and one peer that keeps restarting would keep this node out of
// service.
constexpr unsigned kMaxRepeatedRounds = 2;

}  // namespace

void CatchUp::begin() {
  phase_ = Phase::own_round;
  required_round_ = scrubber_.request_round();
  repeats_left_ = kMaxRepeatedRounds;
}

bool CatchUp::step() {
  if (phase_ != Phase::own_round || !scrubber_.has_finished(required_round_)) {
    return false;
  }
  const ScrubReport report = scrubber_.report_of(required_round_);
  if (report.missing > 0 && scrubber_.have_links_changed() && repeats_left_ > 0) {
    // Repeat the round. A peer that connected during the round may have the missing blobs. The scrubber did
    // not ask that peer for the blobs that it found missing before the peer connected.
    --repeats_left_;
    required_round_ = scrubber_.request_round();
    return false;
  }
  phase_ = report.blobs == 0 ? Phase::none : Phase::peer_rounds;
  return phase_ == Phase::peer_rounds;
}

void CatchUp::on_peers_answered() {
  if (phase_ == Phase::peer_rounds) {
    phase_ = Phase::none;
  }
}

bool CatchUp::is_behind() const {
  return phase_ != Phase::none || !scrubber_.has_finished(required_round_) || scrubber_.is_refilling();
}

bool CatchUp::stay_behind_until(RoundNumber round) {
  if (!is_behind()) {
    return false;
  }
  required_round_ = std::max(required_round_, round);
  return true;
}

}  // namespace parley::blobs
