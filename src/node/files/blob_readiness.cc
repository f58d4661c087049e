#include "node/files/blob_readiness.h"

#include <utility>

#include "node/api/readiness.h"

namespace parley::node {
namespace {

bool is_absent_at(std::optional<std::uint32_t> age_ms) {
  return !age_ms || std::chrono::milliseconds(*age_ms) > kMaxAbsence;
}

}  // namespace

bool BlobReadiness::observe(const NodeStatus& status, std::optional<std::uint32_t> age_ms) {
  const bool is_absent = is_absent_at(age_ms);
  const bool is_voter = is_confirmed_voter(status);
  const std::scoped_lock lock(mutex_);
  const bool has_returned = was_absent_ && !is_absent;
  // An upload succeeds once enough voters have stored it, so a learner may lack recent uploads. A node that
  // has just become a voter must therefore check once more for missing chunks, and fetch them, before it
  // reports ready.
  const bool was_promoted = !was_voter_ && is_voter && !is_absent;
  was_absent_ = is_absent;
  was_voter_ = is_voter;
  return (has_returned || was_promoted) && !std::exchange(is_requested_, true);
}

bool BlobReadiness::take_request() {
  const std::scoped_lock lock(mutex_);
  is_behind_ = is_behind_ || is_requested_;
  return std::exchange(is_requested_, false);
}

void BlobReadiness::set_behind(bool is_behind) {
  const std::scoped_lock lock(mutex_);
  is_behind_ = is_behind;
}

BlobState BlobReadiness::state(std::optional<std::uint32_t> age_ms) const {
  const std::scoped_lock lock(mutex_);
  if (was_absent_ || is_absent_at(age_ms)) {
    return BlobState::unconfirmed;
  }
  return is_requested_ || is_behind_ ? BlobState::catching_up : BlobState::current;
}

}  // namespace parley::node
