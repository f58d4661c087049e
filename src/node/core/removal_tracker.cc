#include "node/core/removal_tracker.h"

#include <chrono>
#include <utility>

#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kRollbackReportInterval{500};

}  // namespace

bool RemovalTracker::check_own_log() {
  const raft::Core& core = log_.core();
  const bool is_member = raft::is_member(core.configuration_at(core.commit_index()), core.config().self);
  const bool was_member = std::exchange(is_member_, is_member);
  return was_member && !is_member && mark_removed();
}

bool RemovalTracker::on_message(const raft::Member& from, const RemovalMessage& message, bool has_cluster,
                                SteadyTime now) {
  // Check this node's own log before handling the message. An entry that removes this node may have been
  // committed earlier in this loop iteration, and `is_removed_` would not show that removal yet.
  if (check_own_log()) {
    return true;
  }
  // A node without a cluster id normally ignores removal messages. The exception is a node that lost its
  // cluster id because its log was rolled back to empty. That node must still handle the `wipe_and_rejoin`
  // message, which is its permission to rejoin.
  const bool awaits_wipe =
      rollback_detector_.is_rolled_back() && message.kind == RemovalMessage::Kind::wipe_and_rejoin;
  if ((!has_cluster && !awaits_wipe) || is_removed_) {
    return false;
  }
  const MembershipNews news = membership_.on_removal_message(from, message, now);
  if (news == MembershipNews::removed) {
    return mark_removed();
  }
  if (news != MembershipNews::may_wipe || !rollback_detector_.is_rolled_back() || must_wipe_and_rejoin_) {
    return false;
  }
  must_wipe_and_rejoin_ = true;
  ports_.request_wipe_and_rejoin();
  return true;
}

void RemovalTracker::report_log_rollback(SteadyTime now) {
  if (!rollback_detector_.is_rolled_back() || must_wipe_and_rejoin_ || now < next_rollback_report_) {
    return;
  }
  next_rollback_report_ = now + kRollbackReportInterval;
  for (const auto& [id, member] : peers_.links()) {
    // A failed send needs no handling, because the report is repeated periodically.
    [[maybe_unused]] const bool sent =
        ports_.send(id, RemovalMessage{.kind = RemovalMessage::Kind::log_rolled_back});
  }
}

bool RemovalTracker::mark_removed() {
  if (std::exchange(is_removed_, true)) {
    return false;
  }
  ports_.on_removed();
  log_.set_may_lead(false);
  return true;
}

}  // namespace parley::node
