#include "node/requests/call_forwarding.h"

#include <algorithm>
#include <string>
#include <utility>

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kCallExpiryCheckInterval{100};
constexpr std::uint32_t kCallOverloadRetry_ms = 100;

// A read has no effect, so only a write can have an unknown outcome.
bool is_outcome_unknown(const CallToLeader& call) { return call.is_write && call.may_have_happened; }

}  // namespace

void fail(PendingCall& call, base::Code code, std::string reason, std::string message) {
  call.done(std::unexpected(is_outcome_unknown(call.details)
                                ? base::outcome_unknown(code, std::move(reason), std::move(message))
                                : base::refused(code, std::move(reason), std::move(message))));
}

void fail(PendingCall& call, base::NodeProblem trouble, std::string message) {
  call.done(std::unexpected(is_outcome_unknown(call.details)
                                ? base::outcome_unknown(trouble, std::move(message))
                                : base::refused(trouble, std::move(message))));
}

CallForwarder::CallForwarder(Send send, Serve serve, CallLimits limits, std::uint64_t first_forward_id,
                             SteadyTime now)
    : send_(std::move(send)),
      serve_(std::move(serve)),
      limits_(limits),
      leaderless_since_(now),
      next_forward_id_(first_forward_id),
      next_expiry_check_(now) {}

// ---- Calls from local clients ----

void CallForwarder::submit(PendingCallPtr call, SteadyTime now) {
  if (!try_dispatch(call, now)) {
    waiting_.push_back(std::move(call));
  }
}

bool CallForwarder::try_dispatch(PendingCallPtr& call, SteadyTime now) {
  const CallToLeader& details = call->details;
  if (details.deadline <= now) {
    fail(*call, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
         "This node must forward the call to the leader, but no leader responded in time.");
    return true;
  }
  if (!leader_) {
    if (now - leaderless_since_ < limits_.no_leader_timeout) {
      return false;
    }
    fail(*call, base::NodeProblem::no_leader,
         "This node must forward the call to the leader, but there is no leader.");
    return true;
  }
  if (is_leader_) {
    // The call was queued for forwarding, but this node is itself the leader, so there is no node to forward
    // the call to.
    // - If `may_serve_` is true, this node expects to remain the leader. Waiting for another leader would not
    //   help, so the call fails and the client should retry. Such a call was queued for one of three reasons:
    //   1. The state was unusable until just now.
    //   2. The state can be written but not read.
    //   3. The call is an admin operation that arrived before this node became the leader.
    // - If `may_serve_` is false, this node is giving up leadership, so the call waits for the next leader.
    if (may_serve_) {
      fail(*call, base::NodeProblem::state_failed,
           "This node is the leader, but could not serve the call. Try again.");
    }
    return may_serve_;
  }
  if (!details.is_idempotent && details.may_have_happened) {
    fail(*call, base::NodeProblem::state_failed,
         "This node's state is unavailable, and the call cannot be retried safely.");
    return true;
  }
  const std::uint64_t forward_id = next_forward_id_;
  if (now < call->retry_at || !send(forward_id, *leader_, *call, now)) {
    return false;
  }
  ++next_forward_id_;
  forwarded_.emplace(forward_id, Forwarded{*leader_, now, std::move(call)});
  return true;
}

bool CallForwarder::send(std::uint64_t forward_id, const raft::Member& leader, const PendingCall& call,
                         SteadyTime now) {
  const auto remaining_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(call.details.deadline - now).count();
  return send_(leader.id, ForwardCall{.forward_id = forward_id,
                                      .deadline_ms = static_cast<std::uint32_t>(
                                          std::clamp<std::int64_t>(remaining_ms, 0, UINT32_MAX)),
                                      .call = call.details.call});
}

void CallForwarder::dispatch_waiting(SteadyTime now) {
  std::erase_if(waiting_, [&](PendingCallPtr& call) { return try_dispatch(call, now); });
}

void CallForwarder::on_reply(const raft::Member& from, CallReply reply, SteadyTime now) {
  const auto found = forwarded_.find(reply.forward_id);
  if (found == forwarded_.end() || found->second.leader != from) {
    return;
  }
  PendingCallPtr call = std::move(found->second.call);
  forwarded_.erase(found);
  if (auto* response = std::get_if<base::Payload>(&reply.answer)) {
    call->done(std::string(response->view()));
  } else if (auto* error = std::get_if<base::Error>(&reply.answer)) {
    // If an earlier attempt may have been executed, the call's outcome is unknown unless this refusal is
    // final (rule 6). A final refusal is a verdict of the state machine that holds for all attempts of the
    // write. An error counts as final if it has a log position.
    if (is_outcome_unknown(call->details) && error->reason == "REQUEST_ID_FORGOTTEN") {
      // This verdict says nothing about an earlier attempt, whose stored result may have been deleted since.
      // Clear the position to mark the refusal as not final.
      error->position = {};
    }
    if (is_outcome_unknown(call->details) && !error->is_final()) {
      error->outcome = base::Outcome::unknown;
    }
    call->done(std::unexpected(std::move(*error)));
  } else if (std::get<CallFailure>(reply.answer) == CallFailure::lost) {
    call->retry_at = now + limits_.retry_delay;
    retry_or_fail(std::move(call));
  } else {
    // The node that replied could not serve the call. Delay the retry, because this node still regards that
    // node as the leader, and would forward the call straight back to it.
    call->retry_at = now + limits_.retry_delay;
    waiting_.push_back(std::move(call));
  }
}

void CallForwarder::retry_or_fail(PendingCallPtr call) {
  call->details.may_have_happened = true;
  if (call->details.is_idempotent) {
    waiting_.push_back(std::move(call));
  } else {
    fail(*call, base::Code::unavailable, "LEADER_LOST",
         "The call was forwarded to the leader, but no response arrived.");
  }
}

void CallForwarder::requeue_forwarded(const std::function<bool(const Forwarded&)>& predicate,
                                      SteadyTime now) {
  for (auto item = forwarded_.begin(); item != forwarded_.end();) {
    if (predicate(item->second)) {
      retry_or_fail(std::move(item->second.call));
      item = forwarded_.erase(item);
    } else {
      ++item;
    }
  }
  dispatch_waiting(now);
}

void CallForwarder::on_link_up(SteadyTime now) { dispatch_waiting(now); }

void CallForwarder::on_link_down(const raft::Member& peer, SteadyTime now) {
  requeue_forwarded([&peer](const Forwarded& forwarded) { return forwarded.leader == peer; }, now);
}

void CallForwarder::on_status(const LogStatus& status, SteadyTime now) {
  if (leader_ && !status.leader) {
    leaderless_since_ = now;
  }
  const bool has_new_leader = status.leader && leader_ != status.leader;
  leader_ = status.leader;
  is_leader_ = status.is_leader;
  if (!has_new_leader) {
    return;
  }
  for (const PendingCallPtr& call : waiting_) {
    call->retry_at = now;
  }
  // The previous leader may be stuck or dead, so send idempotent calls to the new leader. The other calls
  // could take effect twice if they were resent, so they keep waiting for the previous leader's reply.
  requeue_forwarded(
      [this](const Forwarded& forwarded) {
        return forwarded.call->details.is_idempotent && forwarded.leader != *leader_;
      },
      now);
}

void CallForwarder::expire(SteadyTime now) {
  std::erase_if(forwarded_, [&](auto& item) {
    PendingCall& call = *item.second.call;
    const bool is_expired = call.details.deadline <= now;
    if (is_expired) {
      call.details.may_have_happened = true;
      fail(call, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The leader did not respond in time.");
    }
    return is_expired;
  });
}

// Resends idempotent calls whose reply is overdue. A call keeps its forward id, so a late reply to an earlier
// copy still counts.
void CallForwarder::resend_overdue(SteadyTime now) {
  for (auto& [id, forwarded] : forwarded_) {
    if (forwarded.call->details.is_idempotent && now - forwarded.sent_at >= limits_.resend_interval) {
      forwarded.sent_at = now;
      forwarded.call->details.may_have_happened = true;
      [[maybe_unused]] const bool sent = send(id, forwarded.leader, *forwarded.call, now);
    }
  }
}

void CallForwarder::tick(SteadyTime now) {
  if (now >= next_expiry_check_) {
    next_expiry_check_ = now + kCallExpiryCheckInterval;
    expire(now);
    resend_overdue(now);
  }
  dispatch_waiting(now);
}

void CallForwarder::stop() {
  for (auto& [id, forwarded] : std::exchange(forwarded_, {})) {
    forwarded.call->details.may_have_happened = true;
    waiting_.push_back(std::move(forwarded.call));
  }
  for (const PendingCallPtr& call : std::exchange(waiting_, {})) {
    fail(*call, base::NodeProblem::shutting_down, "This node is shutting down.");
  }
}

// ---- Calls forwarded by other nodes ----

void CallForwarder::on_forward(const raft::Member& origin, ForwardCall forward) {
  CallReply reply{.forward_id = forward.forward_id, .answer = CallFailure::not_served};
  if (is_leader_ && may_serve_) {
    if (serve_(origin, forward)) {
      return;
    }
    base::Error error =
        base::refused(base::Code::resource_exhausted, "OVERLOADED",
                      "The leader is busy: too many forwarded calls are in progress. Try again.");
    error.retry_after_ms = kCallOverloadRetry_ms;
    reply.answer = std::move(error);
  }
  // If the reply is lost, the origin resends the call or times out.
  [[maybe_unused]] const bool sent = send_(origin.id, std::move(reply));
}

}  // namespace parley::node
