// WriteForwarder gets each write into the leader's log (docs/protocol.md, rule 6). If this node is the
// leader, this class proposes the write. On a follower, it forwards the write to the leader. While there is
// no leader, the write waits, for at most WriteLimits::no_leader_timeout. After a change of leader, a lost
// link or a lost reply, the forwarder sends the same bytes again until the write's deadline.
//
// On the leader, the forwarder also proposes the writes that followers forward, and matches each committed
// entry with the writer that is waiting for its result.
//
// A write that ends without a result is reported as refused only if no attempt can have reached a log.
// Otherwise its outcome is unknown, even if a later attempt was refused.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "node/api/disk_space_level.h"
#include "node/log/cluster_clock.h"
#include "node/log/ordered_log.h"
#include "node/peer/peer_message.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

struct WriteLimits {
  // After this long without a leader, writes fail at once with UNAVAILABLE.
  std::chrono::milliseconds no_leader_timeout{2000};
  // A forwarded write is sent again after this long without a reply, because the reply may have been lost.
  std::chrono::milliseconds resend_interval{1500};
  // The leader refuses writes as overloaded while this many of its proposed writes await their commit.
  std::size_t max_proposed = 65'536;
};

class WriteForwarder {
 public:
  // Sends a message to a peer. Returns false if the message was dropped.
  using Send = std::move_only_function<bool(base::NodeId, PeerMessage)>;

  // `first_forward_id` must be random, so that a reply meant for an earlier process run of this node cannot
  // match a write of the current run.
  WriteForwarder(OrderedLog& log, ClusterClock& clock, Send send, WriteLimits limits,
                 std::uint64_t first_forward_id, SteadyTime now);

  // Accepts a write that originates at this node. This includes the retry of a committed write that has no
  // result (see ReturnedWrites). A committed write has no result if this node failed to apply the write's log
  // entry, or installed a snapshot in place of that entry.
  void submit(PendingWritePtr write, SteadyTime now);
  // Proposes a maintenance command, which has no waiting writer. Returns nullopt if this node is not the
  // leader or the log cannot accept the command now.
  std::optional<EntryId> propose_maintenance(std::string_view command, SteadyTime now);
  // Proposes a write that `origin` has forwarded, or replies with the reason why it cannot be proposed.
  void on_forward(const raft::Member& origin, const ForwardWrite& forward, SteadyTime now);
  void on_reply(const raft::Member& from, ForwardReply reply);
  void on_link_up(SteadyTime now);
  void on_link_down(const raft::Member& peer, SteadyTime now);
  // Sets the space level, which determines which writes are accepted. At SpaceLevel::critical, the leader
  // refuses all client writes except those that release disk space. At SpaceLevel::exhausted, it refuses
  // those too. `reason` is the error message for the clients.
  void set_space_level(SpaceLevel level, std::string reason);
  // Sets why this node cannot apply entries, or an empty string if it can. While there is no leader, the
  // error for a write names this problem. A single server has no majority to lose, so the problem explains
  // why that server has no leader.
  void set_apply_problem(std::string problem) { apply_problem_ = std::move(problem); }
  // Passes the log's new status, such as a change of leader, to this class. Call this whenever
  // LogOutput::status_changed is set.
  void on_status(const LogStatus& status, SteadyTime now);
  // Pairs each committed entry with the writer that is waiting for its result, if there is one.
  [[nodiscard]] std::vector<ApplyItem> attach_writers(std::vector<raft::Entry> committed);
  void tick(SteadyTime now);
  // Fails the pending writes of this node's own clients. For each unfinished write that another node has
  // forwarded, tries to send a reply that makes that node retry.
  void stop();

  // Returns true if the forwarder holds no client write, whether local or forwarded by another node.
  [[nodiscard]] bool is_idle() const;
  // Returns true if this node has known no leader for at least WriteLimits::no_leader_timeout.
  [[nodiscard]] bool is_leaderless(SteadyTime now) const;

 private:
  struct Proposed {
    EntryId entry_id;
    Writer writer;
  };
  struct Forwarded {
    raft::Member leader;
    SteadyTime sent_at;
    PendingWritePtr write;
  };

  void dispatch_waiting(SteadyTime now);
  // Proposes, forwards or fails the first write in waiting_. Returns true if the caller must now pop it, and
  // false if the write has to keep waiting.
  [[nodiscard]] bool try_dispatch_front(SteadyTime now);
  [[nodiscard]] bool send(std::uint64_t forward_id, const raft::Member& leader, const PendingWrite& write,
                          SteadyTime now);
  void resend_overdue(SteadyTime now);
  // Handles a proposed write whose result this node will not see. A local write is queued again. For a
  // forwarded write, the node that forwarded it gets a reply that makes it retry.
  void retry_writer(Writer writer);
  void requeue_forwarded(const std::function<bool(const Forwarded&)>& predicate, SteadyTime now);
  void reply(const RemoteWriter& to, ForwardReply answer);
  // Returns a DISK_FULL error if the current space level does not allow `command`, and otherwise nullopt.
  [[nodiscard]] std::optional<base::Error> check_free_space(std::string_view command) const;
  void expire(SteadyTime now);

  OrderedLog& log_;
  ClusterClock& clock_;
  Send send_;
  const WriteLimits limits_;
  LogStatus status_;
  std::optional<SteadyTime> leaderless_since_;
  SpaceLevel space_level_ = SpaceLevel::ample;
  std::string disk_full_message_;
  std::string apply_problem_;
  std::deque<PendingWritePtr> waiting_;
  std::deque<Proposed> proposed_;  // Ordered by position. All entries have the same term.
  // Identifies the forwarded writes in proposed_, so that a write that a follower resends with the same
  // forward id is not proposed twice.
  std::unordered_set<RemoteWriter, RemoteWriterHash> proposed_for_others_;
  std::unordered_map<std::uint64_t, Forwarded> forwarded_;
  std::uint64_t next_forward_id_;
  SteadyTime next_expiry_check_;
};

// Completes a write with the result of applying it.
//
// Some refusals concern only the current attempt: a forgotten request id, a request id whose time is too far
// in the future, a rate limit, and the limit on failed logins. These refusals are reported with an unknown
// outcome if an earlier attempt may have reached a leader's log and has no result, because that earlier
// attempt may still take effect.
void finish(PendingWrite& write, chat::CommandResult result);
void finish(WriteResults& results);
// Completes a write with an error. The outcome is unknown if any attempt may have reached a leader's log and
// has no result. Otherwise the write is reported as refused.
void fail(PendingWrite& write, base::Code code, std::string reason, std::string message);
void fail(PendingWrite& write, base::NodeProblem trouble, std::string message);

}  // namespace parley::node
