#include "node/requests/write_forwarding.h"

#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "chat/commands/command.h"
#include "node/log/timestamped_entry.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kWriteExpiryCheckInterval{100};
constexpr std::uint32_t kWriteOverloadRetry_ms = 50;
constexpr std::uint32_t kDiskFullRetry_ms = 2'000;

base::Error write_overload_error() {
  base::Error error = base::refused(base::Code::resource_exhausted, "OVERLOADED",
                                    "The cluster is busy: too many writes are queued. Try again.");
  error.retry_after_ms = kWriteOverloadRetry_ms;
  return error;
}

// Fails the write because its current attempt was refused with `error`. An earlier attempt whose result has
// not arrived may be in some node's log, and may still take effect. If there is such an attempt, the write's
// outcome is reported as unknown.
void refuse_attempt(PendingWrite& write, base::Error error) {
  if (write.attempts.may_have_happened()) {
    error.outcome = base::Outcome::unknown;
  }
  write.done(std::unexpected(std::move(error)));
}

// Returns true for the commands that delete messages, files, rooms, accounts or bots, or that set a retention
// period. Once Sweeps have removed the data, later writes can reuse its space in the state.
bool frees_space(std::string_view bytes) {
  const auto command = chat::decode_command(bytes);
  if (const auto* const failed_login = command ? std::get_if<chat::WrongPassword>(&*command) : nullptr) {
    // When disks are nearly full, check_free_space() accepts only the commands for which this function
    // returns true. A DeleteAccount with a wrong password enters the log as WrongPassword, which frees no
    // space but must be accepted too. Otherwise only a wrong password would get the error DISK_FULL. An
    // attacker could then test passwords without the failed logins being counted (rule 18).
    return failed_login->is_for_deletion;
  }
  if (const auto* const changed = command ? std::get_if<chat::ChangeMessage>(&*command) : nullptr) {
    return changed->change == chat::MessageChange::retract;
  }
  return command && (std::holds_alternative<chat::DeleteMessages>(*command) ||
                     std::holds_alternative<chat::DeleteFile>(*command) ||
                     std::holds_alternative<chat::DeleteAccountFiles>(*command) ||
                     std::holds_alternative<chat::DeleteAccount>(*command) ||
                     std::holds_alternative<chat::EraseAccount>(*command) ||
                     std::holds_alternative<chat::DeleteRoom>(*command) ||
                     std::holds_alternative<chat::SetRetention>(*command) ||
                     std::holds_alternative<chat::DeleteBot>(*command));
}

}  // namespace

void fail(PendingWrite& write, base::Code code, std::string reason, std::string message) {
  write.done(std::unexpected(write.attempts.may_have_happened()
                                 ? base::outcome_unknown(code, std::move(reason), std::move(message))
                                 : base::refused(code, std::move(reason), std::move(message))));
}

void fail(PendingWrite& write, base::NodeProblem trouble, std::string message) {
  write.done(std::unexpected(write.attempts.may_have_happened()
                                 ? base::outcome_unknown(trouble, std::move(message))
                                 : base::refused(trouble, std::move(message))));
}

void finish(PendingWrite& write, chat::CommandResult result) {
  // These verdicts leave no stored result, and depend on when the command is applied. Another attempt of the
  // same write, at another position in the log, may therefore have succeeded or may still succeed.
  const bool concerns_only_this_attempt = result.verdict == chat::Verdict::request_id_ahead ||
                                          result.verdict == chat::Verdict::request_id_forgotten ||
                                          result.verdict == chat::Verdict::rate_limited ||
                                          result.verdict == chat::Verdict::too_many_failed_logins;
  write.attempts.resolve_latest();
  if (write.attempts.may_have_happened() && concerns_only_this_attempt) {
    base::Error error = chat::to_error(result);
    error.outcome = base::Outcome::unknown;
    error.position = {};  // The verdict is not final, because an earlier attempt may have been executed.
    write.done(std::unexpected(std::move(error)));
    return;
  }
  write.done(std::move(result));
}

void finish(WriteResults& results) {
  for (auto& [write, result] : results) {
    finish(*write, std::move(result));
  }
}

WriteForwarder::WriteForwarder(OrderedLog& log, ClusterClock& clock, Send send, WriteLimits limits,
                               std::uint64_t first_forward_id, SteadyTime now)
    : log_(log),
      clock_(clock),
      send_(std::move(send)),
      limits_(limits),
      status_(log.status()),
      leaderless_since_(now),
      next_forward_id_(first_forward_id),
      next_expiry_check_(now) {}

void WriteForwarder::submit(PendingWritePtr write, SteadyTime now) {
  waiting_.push_back(std::move(write));
  dispatch_waiting(now);
}

void WriteForwarder::set_space_level(SpaceLevel level, std::string reason) {
  space_level_ = level;
  disk_full_message_ = std::move(reason);
}

std::optional<base::Error> WriteForwarder::check_free_space(std::string_view command) const {
  if (space_level_ < SpaceLevel::critical || (space_level_ == SpaceLevel::critical && frees_space(command))) {
    return std::nullopt;
  }
  base::Error error = base::refused(base::Code::resource_exhausted, "DISK_FULL", disk_full_message_);
  error.retry_after_ms = kDiskFullRetry_ms;
  return error;
}

std::optional<EntryId> WriteForwarder::propose_maintenance(std::string_view command, SteadyTime now) {
  const auto entry_id = log_.propose(make_timestamped_entry(clock_.make_timestamp(now), command));
  return entry_id ? std::optional(*entry_id) : std::nullopt;
}

bool WriteForwarder::is_leaderless(SteadyTime now) const {
  return leaderless_since_ && now - *leaderless_since_ >= limits_.no_leader_timeout;
}

void WriteForwarder::dispatch_waiting(SteadyTime now) {
  while (!waiting_.empty() && try_dispatch_front(now)) {
    waiting_.pop_front();
  }
}

bool WriteForwarder::try_dispatch_front(SteadyTime now) {
  PendingWrite& write = *waiting_.front();
  if (!status_.leader) {
    if (!is_leaderless(now)) {
      return false;
    }
    fail(write, base::NodeProblem::no_leader,
         apply_problem_.empty()
             ? "No leader: a majority of the nodes cannot be reached."
             : "No leader is available. This node also cannot apply committed entries: " + apply_problem_);
    return true;
  }
  if (write.deadline <= now) {
    fail(write, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The write was not confirmed in time.");
    return true;
  }
  if (status_.is_leader) {
    if (auto error = check_free_space(write.command.view())) {
      refuse_attempt(write, *std::move(error));
      return true;
    }
    if (proposed_.size() >= limits_.max_proposed) {
      refuse_attempt(write, write_overload_error());
      return true;
    }
    auto entry_id = log_.propose(make_timestamped_entry(clock_.make_timestamp(now), write.command.view()));
    if (entry_id) {
      write.attempts.begin();
      proposed_.push_back({*entry_id, std::move(waiting_.front())});
      return true;
    }
    if (entry_id.error() != ProposeRefusal::overloaded) {
      return false;
    }
    refuse_attempt(write, write_overload_error());
    return true;
  }
  const std::uint64_t forward_id = next_forward_id_;
  if (!send(forward_id, *status_.leader, write, now)) {
    return false;
  }
  write.attempts.begin();
  ++next_forward_id_;
  forwarded_.emplace(forward_id, Forwarded{*status_.leader, now, std::move(waiting_.front())});
  return true;
}

bool WriteForwarder::send(std::uint64_t forward_id, const raft::Member& leader, const PendingWrite& write,
                          SteadyTime now) {
  const auto remaining_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(write.deadline - now).count();
  return send_(leader.id, ForwardWrite{.forward_id = forward_id,
                                       .deadline_ms = static_cast<std::uint32_t>(
                                           std::clamp<std::int64_t>(remaining_ms, 0, UINT32_MAX)),
                                       .command = write.command});
}

void WriteForwarder::reply(const RemoteWriter& to, ForwardReply answer) {
  answer.forward_id = to.forward_id;
  // A failure to send is ignored, because the node that forwarded the write resends it if no reply arrives.
  [[maybe_unused]] const bool sent = send_(to.origin.id, std::move(answer));
}

void WriteForwarder::on_forward(const raft::Member& origin, const ForwardWrite& forward, SteadyTime now) {
  const RemoteWriter writer{origin, forward.forward_id};
  if (!status_.is_leader) {
    reply(writer, {.answer = ForwardFailure::not_proposed});
    return;
  }
  if (proposed_for_others_.contains(writer)) {
    return;  // This is a resend of a write that is already proposed. One reply answers both.
  }
  // Reject a command that cannot be decoded. It must not enter the log, because no node could apply it.
  if (const auto command = chat::decode_command(forward.command.view()); !command) {
    reply(writer, {.answer = base::refused(base::Code::invalid_argument, "BAD_COMMAND", command.error())});
    return;
  }
  if (auto error = check_free_space(forward.command.view())) {
    reply(writer, {.answer = *std::move(error)});
    return;
  }
  std::expected<EntryId, ProposeRefusal> entry_id = std::unexpected(ProposeRefusal::overloaded);
  if (proposed_.size() < limits_.max_proposed) {
    entry_id = log_.propose(make_timestamped_entry(clock_.make_timestamp(now), forward.command.view()));
  }
  if (entry_id) {
    proposed_.push_back({*entry_id, writer});
    proposed_for_others_.insert(writer);
  } else if (entry_id.error() == ProposeRefusal::overloaded) {
    reply(writer, {.answer = write_overload_error()});
  } else {
    reply(writer, {.answer = ForwardFailure::not_proposed});
  }
}

void WriteForwarder::on_reply(const raft::Member& from, ForwardReply reply) {
  const auto found = forwarded_.find(reply.forward_id);
  if (found == forwarded_.end() || found->second.leader != from) {
    return;
  }
  PendingWritePtr write = std::move(found->second.write);
  forwarded_.erase(found);
  if (auto* result = std::get_if<chat::CommandResult>(&reply.answer)) {
    finish(*write, std::move(*result));
  } else if (auto* error = std::get_if<base::Error>(&reply.answer)) {
    // The leader's refusal proves only that this attempt had no effect. If an earlier attempt may have been
    // executed, the outcome of the write is still unknown.
    write->attempts.resolve_latest();
    if (write->attempts.may_have_happened()) {
      error->outcome = base::Outcome::unknown;
    }
    write->done(std::unexpected(std::move(*error)));
  } else {
    if (std::get<ForwardFailure>(reply.answer) == ForwardFailure::not_proposed) {
      write->attempts.resolve_latest();
    }
    // Do not dispatch the write now. This node still regards the node that sent this reply as the leader, and
    // would forward the write straight back to it. The next dispatch_waiting() picks the write up.
    waiting_.push_back(std::move(write));
  }
}

void WriteForwarder::on_link_up(SteadyTime now) { dispatch_waiting(now); }

void WriteForwarder::on_link_down(const raft::Member& peer, SteadyTime now) {
  requeue_forwarded([&peer](const Forwarded& forwarded) { return forwarded.leader == peer; }, now);
}

void WriteForwarder::requeue_forwarded(const std::function<bool(const Forwarded&)>& predicate,
                                       SteadyTime now) {
  // Sort the ids, so that the writes are queued in the order in which they were sent.
  std::vector<std::uint64_t> ids;
  for (const auto& [id, forwarded] : forwarded_) {
    if (predicate(forwarded)) {
      ids.push_back(id);
    }
  }
  if (ids.empty()) {
    return;
  }
  std::ranges::sort(ids);
  for (const std::uint64_t id : ids) {
    auto node = forwarded_.extract(id);
    waiting_.push_back(std::move(node.mapped().write));
  }
  dispatch_waiting(now);
}

void WriteForwarder::retry_writer(Writer writer) {
  if (auto* write = std::get_if<PendingWritePtr>(&writer)) {
    waiting_.push_back(std::move(*write));
  } else if (const auto* remote = std::get_if<RemoteWriter>(&writer)) {
    reply(*remote, {.answer = ForwardFailure::lost});
  }
}

void WriteForwarder::on_status(const LogStatus& status, SteadyTime now) {
  const LogStatus before = std::exchange(status_, status);
  if (status.leader) {
    leaderless_since_.reset();
  } else if (!leaderless_since_) {
    leaderless_since_ = now;
  }
  if (before.is_leader && (!status.is_leader || status.term != before.term)) {
    std::deque<Proposed> lost = std::exchange(proposed_, {});
    proposed_for_others_.clear();
    for (Proposed& proposed : lost) {
      retry_writer(std::move(proposed.writer));
    }
  }
  // The previous leader may have crashed or handed over without committing the writes that were forwarded to
  // it, so send them to the new leader.
  requeue_forwarded(
      [&status](const Forwarded& forwarded) { return status.leader && forwarded.leader != *status.leader; },
      now);
  dispatch_waiting(now);
}

std::vector<ApplyItem> WriteForwarder::attach_writers(std::vector<raft::Entry> committed) {
  std::vector<ApplyItem> items;
  items.reserve(committed.size());
  for (raft::Entry& entry : committed) {
    ApplyItem item{std::move(entry), {}};
    while (!proposed_.empty() && proposed_.front().entry_id.position <= item.entry.index) {
      Proposed proposed = std::move(proposed_.front());
      proposed_.pop_front();
      if (const auto* remote = std::get_if<RemoteWriter>(&proposed.writer)) {
        proposed_for_others_.erase(*remote);
      }
      if (proposed.entry_id == EntryId{item.entry.index, item.entry.term}) {
        item.writer = std::move(proposed.writer);
      } else {
        // An entry of another leader has replaced the proposed entry.
        retry_writer(std::move(proposed.writer));
      }
    }
    items.push_back(std::move(item));
  }
  return items;
}

void WriteForwarder::expire(SteadyTime now) {
  std::erase_if(waiting_, [&](const PendingWritePtr& write) {
    const bool is_expired = write->deadline <= now;
    if (is_expired) {
      fail(*write, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
           "The write was not confirmed in time.");
    }
    return is_expired;
  });
  std::erase_if(forwarded_, [&](auto& item) {
    PendingWrite& write = *item.second.write;
    const bool is_expired = write.deadline <= now;
    if (is_expired) {
      fail(write, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The write was not confirmed in time.");
    }
    return is_expired;
  });
  for (Proposed& proposed : proposed_) {
    auto* write = std::get_if<PendingWritePtr>(&proposed.writer);
    if (write == nullptr || (*write)->deadline > now) {
      continue;
    }
    fail(**write, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The write was not confirmed in time.");
    proposed.writer = {};  // The entry stays in the log, but its result has no recipient.
  }
}

// Resends the forwarded writes whose reply is overdue:
// - If the node to which a write was forwarded is still the leader, the write goes there again under the same
//   forward id. A reply names its write by that id, so a reply to any copy is accepted. If each copy had a
//   new id, every reply from a slow leader would carry an id that had already been replaced, and would be
//   ignored.
// - Otherwise the write returns to the queue, to be sent to the new leader.
void WriteForwarder::resend_overdue(SteadyTime now) {
  requeue_forwarded(
      [&](const Forwarded& forwarded) {
        return now - forwarded.sent_at >= limits_.resend_interval && status_.leader != forwarded.leader;
      },
      now);
  std::vector<std::uint64_t> overdue;
  for (const auto& [id, forwarded] : forwarded_) {
    if (now - forwarded.sent_at >= limits_.resend_interval) {
      overdue.push_back(id);
    }
  }
  std::ranges::sort(overdue);  // Resend the writes in their original order.
  for (const std::uint64_t id : overdue) {
    Forwarded& forwarded = forwarded_.at(id);
    forwarded.sent_at = now;
    forwarded.write->attempts.begin();
    [[maybe_unused]] const bool sent = send(id, forwarded.leader, *forwarded.write, now);
  }
}

void WriteForwarder::tick(SteadyTime now) {
  if (now >= next_expiry_check_) {
    next_expiry_check_ = now + kWriteExpiryCheckInterval;
    expire(now);
    resend_overdue(now);
  }
  dispatch_waiting(now);
}

void WriteForwarder::stop() {
  for (Proposed& proposed : proposed_) {
    retry_writer(std::move(proposed.writer));
  }
  proposed_.clear();
  proposed_for_others_.clear();
  for (auto& [id, forwarded] : forwarded_) {
    waiting_.push_back(std::move(forwarded.write));
  }
  forwarded_.clear();
  for (const PendingWritePtr& write : waiting_) {
    fail(*write, base::NodeProblem::shutting_down, "This node is shutting down.");
  }
  waiting_.clear();
}

bool WriteForwarder::is_idle() const {
  return waiting_.empty() && forwarded_.empty() &&
         std::ranges::none_of(proposed_, [](const Proposed& proposed) {
           return std::holds_alternative<PendingWritePtr>(proposed.writer) ||
                  std::holds_alternative<RemoteWriter>(proposed.writer);
         });
}

}  // namespace parley::node
