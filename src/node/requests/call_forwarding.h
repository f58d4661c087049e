// CallForwarder forwards API calls to the leader: admin operations, and calls that this node cannot answer
// because its state is unusable (docs/protocol.md, rule 16). If a call cannot be sent, or the reply is
// CallFailure::not_served, this class retries the call until the call's deadline. The call fails earlier if
// this node has been without a leader for CallLimits::no_leader_timeout. On the leader, this class decides
// whether to serve the calls that other nodes forward.
//
// If no reply arrives, or the reply is CallFailure::lost, the leader may have executed the call. In that case
// only idempotent calls are retried: reads, and writes with a request id. Other writes fail with an unknown
// outcome. Admin operations never count as idempotent. As in WriteForwarder, the outcome is also unknown if
// the retry of a write is refused before it reaches the log, because the first attempt may have taken effect.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/log/ordered_log.h"
#include "node/peer/peer_message.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

struct CallLimits {
  // After this long without a leader, calls fail at once with UNAVAILABLE.
  std::chrono::milliseconds no_leader_timeout{2000};
  // The delay before retrying a call that the leader could not serve.
  std::chrono::milliseconds retry_delay{100};
  // An idempotent call is sent again after this long without a reply, because the reply may have been lost.
  // A call that is merely slow should not be sent again. The interval should therefore exceed the time that a
  // slow call, such as a login, takes to queue and run its password check.
  std::chrono::milliseconds resend_interval{6000};
};

class CallForwarder {
 public:
  // Sends a message to a peer. Returns false if the message was dropped.
  using Send = std::move_only_function<bool(base::NodeId, PeerMessage)>;
  // Passes a peer's call to another thread of this node to be answered. Returns false, and leaves `forward`
  // unchanged, if too many calls are in progress.
  using Serve = std::move_only_function<bool(const raft::Member& origin, ForwardCall& forward)>;

  // `first_forward_id` must be random, so that a reply meant for an earlier process run of this node cannot
  // match a call of the current run.
  CallForwarder(Send send, Serve serve, CallLimits limits, std::uint64_t first_forward_id, SteadyTime now);

  // Accepts a call from a local client.
  void submit(PendingCallPtr call, SteadyTime now);
  // Serves a call that `origin` has forwarded, or replies that this node cannot serve it.
  void on_forward(const raft::Member& origin, ForwardCall forward);
  void on_reply(const raft::Member& from, CallReply reply, SteadyTime now);
  void on_link_up(SteadyTime now);
  void on_link_down(const raft::Member& peer, SteadyTime now);
  // Call this whenever LogOutput::status_changed is set.
  void on_status(const LogStatus& status, SteadyTime now);
  // Sets whether this node serves calls while it is the leader. Pass false if the node cannot apply entries
  // or is about to stop.
  void set_may_serve(bool allowed) { may_serve_ = allowed; }
  void tick(SteadyTime now);
  // Fails all calls of local clients that are waiting to be sent or waiting for a reply.
  void stop();

 private:
  struct Forwarded {
    raft::Member leader;
    SteadyTime sent_at;
    PendingCallPtr call;
  };

  // Forwards or fails the call and returns true. Returns false if the call has to keep waiting.
  [[nodiscard]] bool try_dispatch(PendingCallPtr& call, SteadyTime now);
  // Sends `call` to `leader` under `forward_id`. Returns false if it was not sent, in which case the forward
  // id may be used again.
  [[nodiscard]] bool send(std::uint64_t forward_id, const raft::Member& leader, const PendingCall& call,
                          SteadyTime now);
  void dispatch_waiting(SteadyTime now);
  // Handles a call whose reply will not arrive or is no longer awaited. Queues the call again if it is
  // idempotent, and otherwise fails it.
  void retry_or_fail(PendingCallPtr call);
  void requeue_forwarded(const std::function<bool(const Forwarded&)>& predicate, SteadyTime now);
  void expire(SteadyTime now);
  void resend_overdue(SteadyTime now);

  Send send_;
  Serve serve_;
  const CallLimits limits_;
  bool may_serve_ = true;
  bool is_leader_ = false;
  std::optional<raft::Member> leader_;
  SteadyTime leaderless_since_;
  std::vector<PendingCallPtr> waiting_;
  std::map<std::uint64_t, Forwarded> forwarded_;  // By forward id, so oldest first.
  std::uint64_t next_forward_id_;
  SteadyTime next_expiry_check_;
};

// Completes a call with an error. The outcome is unknown if the call is a write that may have taken effect.
void fail(PendingCall& call, base::Code code, std::string reason, std::string message);
void fail(PendingCall& call, base::NodeProblem trouble, std::string message);

}  // namespace parley::node
