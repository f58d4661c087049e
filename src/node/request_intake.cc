#include "node/request_intake.h"

#include <chrono>
#include <utility>
#include <variant>

#include "chat/commands/command.h"
#include "node/requests/call_forwarding.h"
#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"

namespace parley::node {
namespace {

constexpr std::chrono::seconds kInternalReadTimeout{10};

// Fails a stale read while the apply thread hangs. The read would otherwise wait in the apply queue for as
// long as the hang lasts.
void fail_during_apply_stall(PendingRead& read) {
  fail(read, base::NodeProblem::state_unreadable,
       "This node cannot read its state, because its disk is not responding. Try another node.");
}

}  // namespace

RequestIntake::RequestIntake(const ReplicaLimits& limits, const StatusBoard& board, CoreInbox& inbox,
                             ApplyQueue& apply_queue)
    : board_(board),
      inbox_(inbox),
      apply_queue_(apply_queue),
      write_permits_(std::make_shared<Permits>(limits.max_writes)),
      read_permits_(std::make_shared<Permits>(limits.max_reads)),
      message_permits_(std::make_shared<Permits>(limits.max_peer_messages)),
      call_permits_(std::make_shared<Permits>(limits.max_calls)),
      call_byte_permits_(std::make_shared<Permits>(limits.max_call_bytes)) {}

// Fails a request that could not be queued, because the queue is full or the node is shutting down.
template <class Pending>
void RequestIntake::fail_unqueued(Pending& pending) const {
  if (is_closing_) {
    fail(pending, base::NodeProblem::shutting_down, "This node is shutting down.");
  } else {
    fail(pending, base::Code::resource_exhausted, "OVERLOADED", "This node is busy. Try again.");
  }
}

void RequestIntake::write(const chat::Command& command, Deadline deadline, WriteCallback done) {
  auto permit = Permit::try_acquire(write_permits_);
  auto pending = std::make_unique<PendingWrite>();
  pending->deadline = deadline;
  pending->done = [this, done = std::move(done)](base::Result<chat::CommandResult> result) mutable {
    if (result && result->verdict == chat::Verdict::done) {
      acknowledged_writes_.fetch_add(1, std::memory_order_relaxed);
    }
    done(std::move(result));
  };
  if (!permit) {
    fail(*pending, base::Code::resource_exhausted, "OVERLOADED",
         "This node is busy: too many writes are in progress. Try again.");
    return;
  }
  if (const auto validation = chat::check_well_formed(command); !validation) {
    fail(*pending, base::Code::invalid_argument, "BAD_COMMAND", validation.error());
    return;
  }
  pending->permit = std::move(*permit);
  pending->command = base::Payload(chat::encode(command));
  CoreEvent event = std::move(pending);
  if (!inbox_.try_push(std::move(event))) {
    fail_unqueued(*std::get<PendingWritePtr>(event));
  }
}

void RequestIntake::read(ReadMode mode, Deadline deadline, ReadCallback done) {
  PendingRead pending{.mode = mode, .deadline = deadline, .done = std::move(done), .permit = {}};
  if (!board_.is_bootstrapped()) {
    fail(pending, base::Code::unavailable, "NOT_FOUNDED", "This node is not part of a cluster yet.");
    return;
  }
  if (mode == ReadMode::stale && board_.is_apply_stalled()) {
    fail_during_apply_stall(pending);
    return;
  }
  auto permit = Permit::try_acquire(read_permits_);
  if (!permit) {
    fail(pending, base::Code::resource_exhausted, "OVERLOADED",
         "This node is busy: too many reads are in progress. Try again.");
    return;
  }
  pending.permit = std::move(*permit);
  if (mode == ReadMode::stale) {
    ApplyWork work = std::move(pending);
    if (!apply_queue_.try_push(std::move(work))) {
      fail_unqueued(std::get<PendingRead>(work));
    }
    return;
  }
  CoreEvent event = std::move(pending);
  if (!inbox_.try_push(std::move(event))) {
    fail_unqueued(std::get<PendingRead>(event));
  }
}

void RequestIntake::read_applied(ReadCallback done) {
  PendingRead pending{.mode = ReadMode::stale,
                      .deadline = std::chrono::steady_clock::now() + kInternalReadTimeout,
                      .done = std::move(done),
                      .permit = {}};
  if (board_.is_apply_stalled()) {
    fail_during_apply_stall(pending);
    return;
  }
  ApplyWork work = std::move(pending);
  if (!apply_queue_.try_push(std::move(work))) {
    fail_unqueued(std::get<PendingRead>(work));
  }
}

void RequestIntake::call_leader(CallToLeader call, ApiCallback done) {
  auto permit = Permit::try_acquire(call_permits_);
  auto byte_permit = Permit::try_acquire(call_byte_permits_, call.call.request.size_bytes());
  auto pending = std::make_unique<PendingCall>();
  pending->details = std::move(call);
  pending->done = std::move(done);
  if (!is_within_limits(pending->details.call)) {
    fail(*pending, base::Code::invalid_argument, "REQUEST_TOO_LARGE",
         "The request or its authorization is too large to forward to the leader.");
    return;
  }
  if (!permit || !byte_permit) {
    fail(*pending, base::Code::resource_exhausted, "OVERLOADED",
         "Too many calls are waiting for the leader. Try again, or use another node.");
    return;
  }
  pending->permit = std::move(*permit);
  pending->byte_permit = std::move(*byte_permit);
  CoreEvent event = std::move(pending);
  if (!inbox_.try_push(std::move(event))) {
    fail_unqueued(*std::get<PendingCallPtr>(event));
  }
}

void RequestIntake::deliver_messages(const raft::Member& from, std::vector<PeerMessage> messages) {
  auto permit = Permit::try_acquire(message_permits_, messages.size());
  if (!permit) {
    return;
  }
  CoreEvent event = PeerMessagesReceived{from, std::move(messages), std::move(*permit)};
  // A full or closed inbox drops the messages. The peer protocol tolerates that.
  [[maybe_unused]] const bool posted = inbox_.try_push(std::move(event));
}

}  // namespace parley::node
