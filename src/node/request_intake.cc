#include "node/request_intake.h"

#include <chrono>
#include <utility>
#include <variant>

#include "chat/commands/command.h"

namespace parley::node {
namespace {

constexpr std::chrono::seconds kOwnReadDeadline{10};

}  // namespace

Intake::Intake(const ReplicaLimits& limits, const StatusBoard& board, CoreInbox& inbox,
               ApplyQueue& apply_queue)
    : board_(board),
      inbox_(inbox),
      apply_queue_(apply_queue),
      write_places_(std::make_shared<Places>(limits.max_writes)),
      read_places_(std::make_shared<Places>(limits.max_reads)),
      message_places_(std::make_shared<Places>(limits.max_peer_messages)),
      call_places_(std::make_shared<Places>(limits.max_calls)),
      call_bytes_(std::make_shared<Places>(limits.max_call_bytes)) {}

// Fails a request that could not be queued, because the queue is full or the node is shutting down.
template <class Pending>
void Intake::fail_unqueued(Pending& pending) const {
  if (is_closing_) {
    fail(pending, base::NodeTrouble::shutting_down, "This node is shutting down.");
  } else {
    fail(pending, base::Code::resource_exhausted, "OVERLOADED", "This node is busy. Try again.");
  }
}

void Intake::write(const chat::Command& command, Deadline deadline, WriteCallback done) {
  auto place = Place::take(write_places_);
  auto pending = std::make_unique<PendingWrite>();
  pending->deadline = deadline;
  pending->done = [this, done = std::move(done)](base::Result<chat::CommandResult> result) mutable {
    if (result && result->verdict == chat::Verdict::done) {
      acknowledged_writes_.fetch_add(1, std::memory_order_relaxed);
    }
    done(std::move(result));
  };
  if (!place) {
    fail(*pending, base::Code::resource_exhausted, "OVERLOADED",
         "This node is busy: too many writes wait for their turn. Try again.");
    return;
  }
  if (const auto formed = chat::well_formed(command); !formed) {
    fail(*pending, base::Code::invalid_argument, "BAD_COMMAND", formed.error());
    return;
  }
  pending->place = std::move(*place);
  pending->command = base::Payload(chat::encode(command));
  CoreEvent event = std::move(pending);
  if (!inbox_.try_push(std::move(event))) {
    fail_unqueued(*std::get<PendingWritePtr>(event));
  }
}

void Intake::read(ReadMode mode, Deadline deadline, ReadCallback done) {
  PendingRead pending{.mode = mode, .deadline = deadline, .done = std::move(done), .place = {}};
  if (!board_.is_founded()) {
    fail(pending, base::Code::unavailable, "NOT_FOUNDED", "This node is not part of a cluster yet.");
    return;
  }
  auto place = Place::take(read_places_);
  if (!place) {
    fail(pending, base::Code::resource_exhausted, "OVERLOADED",
         "This node is busy: too many reads wait for their turn. Try again.");
    return;
  }
  pending.place = std::move(*place);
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

void Intake::read_applied(ReadCallback done) {
  ApplyWork work = PendingRead{.mode = ReadMode::stale,
                               .deadline = std::chrono::steady_clock::now() + kOwnReadDeadline,
                               .done = std::move(done),
                               .place = {}};
  if (!apply_queue_.try_push(std::move(work))) {
    fail_unqueued(std::get<PendingRead>(work));
  }
}

void Intake::call_leader(CallToLeader call, ApiCallback done) {
  auto place = Place::take(call_places_);
  auto bytes = Place::take(call_bytes_, call.call.request.size_bytes());
  auto pending = std::make_unique<PendingCall>();
  pending->what = std::move(call);
  pending->done = std::move(done);
  if (!is_within_limits(pending->what.call)) {
    fail(*pending, base::Code::invalid_argument, "REQUEST_TOO_LARGE",
         "The request or its authorization is too large to be taken to the leader.");
    return;
  }
  if (!place || !bytes) {
    fail(*pending, base::Code::resource_exhausted, "OVERLOADED",
         "This node's state cannot be used, and too many calls wait for the leader. Try another node.");
    return;
  }
  pending->place = std::move(*place);
  pending->bytes = std::move(*bytes);
  CoreEvent event = std::move(pending);
  if (!inbox_.try_push(std::move(event))) {
    fail_unqueued(*std::get<PendingCallPtr>(event));
  }
}

void Intake::messages(const raft::Member& from, std::vector<PeerMessage> messages) {
  auto place = Place::take(message_places_, messages.size());
  if (!place) {
    return;
  }
  CoreEvent event = PeerSaid{from, std::move(messages), std::move(*place)};
  // A full or closed inbox drops the messages. The peer protocol tolerates that.
  [[maybe_unused]] const bool posted = inbox_.try_push(std::move(event));
}

}  // namespace parley::node
