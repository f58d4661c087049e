#include "node/apply/state_comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "chat/commands/command.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

// The most state comparisons that are kept at once. More than one is needed, because a lagging node may still
// report its hash for an older one.
constexpr std::size_t kMaxComparisons = 4;
constexpr std::int64_t kDay_ms = std::int64_t{24} * 3600 * 1000;
constexpr std::chrono::minutes kRecheckAfterDifference{5};
// Once this node has been running for this long, a member that has sent it no Hello is assumed to run the
// newest release, and so to support the comparison. Log compaction uses the same rule.
constexpr std::chrono::hours kAssumeCompareSupportAfter{1};
constexpr std::chrono::milliseconds kMaxHashResendInterval{60'000};
// If the nodes' state hashes differ and no hash has a majority, the node raises an alarm. It waits until the
// comparison is this old, because more hashes may still arrive.
constexpr std::chrono::seconds kDisputeAlarmDelay{10};

std::string format_node_ids(const std::vector<base::NodeId>& nodes) {
  std::vector<std::uint32_t> ids;
  ids.reserve(nodes.size());
  for (const base::NodeId id : nodes) {
    ids.push_back(id.value());
  }
  return fmt::format("{} {}", ids.size() == 1 ? "node" : "nodes", fmt::join(ids, ", "));
}

}  // namespace

StateComparison::StateComparison(const RaftLog& log, const FormatNegotiation& formats, Send send,
                                 IsReachable is_reachable, SteadyTime now)
    : log_(log),
      formats_(formats),
      send_(std::move(send)),
      is_reachable_(std::move(is_reachable)),
      started_at_(now),
      self_(log.core().config().self) {}

StateComparison::Comparison& StateComparison::find_or_add(base::Position position, SteadyTime now) {
  const auto [found, is_new] = comparisons_.try_emplace(position);
  if (is_new) {
    found->second.started_at = now;
    recheck_at_.reset();
  }
  return found->second;
}

void StateComparison::on_own_hash(const chat::RecomputedHash& state, SteadyTime now) {
  Comparison& comparison = find_or_add(state.position, now);
  comparison.reports[self_] = state;
  comparison.next_send_at = now;
}

void StateComparison::on_report(const raft::Member& from, const StateReport& report, SteadyTime now) {
  Comparison& comparison = find_or_add(report.state.position, now);
  comparison.reports[from] = report.state;
  const auto own = comparison.reports.find(self_);
  const bool is_known = own != comparison.reports.end();
  if (report.wants_reply && (is_known || report.state.position <= start_position_)) {
    const chat::RecomputedHash no_hash{
        .position = report.state.position, .incremental = {}, .recomputed = {}};
    // If this reply is lost, the peer asks again.
    [[maybe_unused]] const bool sent = send_(from.id, StateReport{.state = is_known ? own->second : no_hash});
  }
}

// Does nothing until this node has its state hash. The first call after that sends the hash to all members
// that are known to support CompareStates. Later calls resend it, with backoff, to the members that have not
// reported, and ask for their hashes. A member that is still computing its own hash cannot reply, but sends
// that hash unasked when it has finished.
void StateComparison::exchange_hashes(Comparison& comparison, SteadyTime now) {
  const auto own = comparison.reports.find(self_);
  if (own == comparison.reports.end() || now < comparison.next_send_at) {
    return;
  }
  const bool is_first = comparison.send_interval == Comparison().send_interval;
  comparison.next_send_at = now + comparison.send_interval;
  comparison.send_interval = std::min(2 * comparison.send_interval, kMaxHashResendInterval);
  for (const raft::Member& member : raft::all_members(log_.core().configuration())) {
    const bool has_reported = comparison.reports.contains(member);
    if (member != self_ && (is_first || !has_reported) &&
        formats_.supports_command(member, chat::CompareStates::kNumber, 0)) {
      [[maybe_unused]] const bool sent =
          send_(member.id, StateReport{.state = own->second, .wants_reply = !has_reported});
    }
  }
}

void StateComparison::evaluate(base::Position position, Comparison& comparison, SteadyTime now) {
  const StateVerdict verdict = judge_state_hashes(comparison.reports, log_.core().configuration());
  std::vector<base::NodeId> differing;
  for (const auto& [member, state] : comparison.reports) {
    const StateMatch match = verdict.classify(state);
    if (match == StateMatch::differs || match == StateMatch::disputed) {
      differing.push_back(member.id);
    }
  }
  const bool is_alarm = verdict.is_disputed && now - comparison.started_at >= kDisputeAlarmDelay;
  alarm_ = is_alarm
               ? fmt::format("the nodes' states differ at entry {}, and no majority agrees", position.value())
               : "";
  const bool is_conclusive = !differing.empty() && (verdict.correct_hash || is_alarm);
  differing_nodes_ = is_conclusive ? static_cast<std::uint32_t>(differing.size()) : 0;
  if (is_conclusive && differing != comparison.logged_nodes) {
    recheck_at_ = now + kRecheckAfterDifference;
    spdlog::error("state mismatch at entry {}: {} {} a different state from {}", position.value(),
                  format_node_ids(differing), differing.size() == 1 ? "has" : "have",
                  verdict.correct_hash ? "the majority, whose state will replace it"
                                       : "the other nodes, and no majority agrees");
    comparison.logged_nodes = std::move(differing);
  }
}

void StateComparison::tick(std::int64_t cluster_time_ms, SteadyTime now) {
  const std::int64_t day = cluster_time_ms / kDay_ms;
  // The daily comparison is proposed by the node that leads when the day begins.
  if (log_.core().role() != raft::Role::leader || !day_) {
    day_ = day;
    is_daily_check_due_ = false;
  }
  is_daily_check_due_ = is_daily_check_due_ || day != std::exchange(day_, day);
  while (comparisons_.size() > kMaxComparisons) {
    comparisons_.erase(comparisons_.begin());
  }
  for (auto& [position, comparison] : comparisons_) {
    exchange_hashes(comparison, now);
  }
  if (!comparisons_.empty()) {
    const auto newest = std::prev(comparisons_.end());
    evaluate(newest->first, newest->second, now);
  }
  std::vector<VerifyOperation> still_pending;
  for (VerifyOperation& verification : std::exchange(operations_, {})) {
    if (auto outcome = advance(verification, now)) {
      verification.pending.done(std::move(*outcome));
    } else {
      still_pending.push_back(std::move(verification));
    }
  }
  operations_ = std::move(still_pending);
}

std::optional<base::Position> StateComparison::diverged_at() const {
  for (const auto& [position, comparison] : comparisons_) {
    const auto own = comparison.reports.find(self_);
    if (position > handled_through_ && own != comparison.reports.end() &&
        judge_state_hashes(comparison.reports, log_.core().configuration()).classify(own->second) ==
            StateMatch::differs) {
      return position;
    }
  }
  return std::nullopt;
}

// ---- The leader's part ----

// Returns the members that are neither known nor assumed to support CompareStates. A member's release is
// unknown if the member has sent no Hello since this node started. Such a member is assumed to support the
// command if this node has seen an earlier comparison, or once this node has been running for
// kAssumeCompareSupportAfter.
std::vector<base::NodeId> StateComparison::outdated_members(SteadyTime now) const {
  const bool assume_upgraded = !comparisons_.empty() || now - started_at_ >= kAssumeCompareSupportAfter;
  std::vector<base::NodeId> outdated;
  for (const raft::Member& member : raft::all_members(log_.core().configuration())) {
    if (member.id != self_.id && !formats_.supports_command(member, chat::CompareStates::kNumber,
                                                            assume_upgraded ? chat::kNewestCommand : 0)) {
      outdated.push_back(member.id);
    }
  }
  return outdated;
}

bool StateComparison::is_due(SteadyTime now) const {
  const bool is_requested = std::ranges::any_of(
      operations_, [](const VerifyOperation& verification) { return !verification.entry.has_value(); });
  return (is_requested || is_daily_check_due_ || (recheck_at_ && now >= *recheck_at_)) &&
         outdated_members(now).empty();
}

void StateComparison::on_proposed(const EntryId& entry) {
  is_daily_check_due_ = false;
  recheck_at_.reset();
  for (VerifyOperation& verification : operations_) {
    if (!verification.entry) {
      verification.entry = entry;
    }
  }
}

void StateComparison::submit(PendingAdminOperation operation, SteadyTime now) {
  VerifyOperation verification{.pending = std::move(operation), .entry = {}};
  if (auto outcome = advance(verification, now)) {
    verification.pending.done(std::move(*outcome));
  } else {
    operations_.push_back(std::move(verification));
  }
}

std::optional<AdminOutcome> StateComparison::advance(VerifyOperation& verification, SteadyTime now) const {
  const raft::Core& core = log_.core();
  const bool is_expired = verification.pending.deadline <= now;
  if (verification.entry && core.commit_index() >= verification.entry->position &&
      core.term_at(verification.entry->position) == verification.entry->term) {
    auto outcome = build_result(verification.entry->position, is_expired);
    return outcome ? std::optional<AdminOutcome>(std::move(*outcome)) : std::nullopt;
  }
  if (core.role() != raft::Role::leader) {
    return AdminRefused{.reason = AdminRefusal::not_leader};
  }
  if (verification.entry && core.term() != verification.entry->term) {
    // The entry may have been lost in a change of leader, so it is proposed again.
    verification.entry.reset();
  }
  if (auto outdated = outdated_members(now); !outdated.empty()) {
    return AdminRefused{.reason = AdminRefusal::older_release, .nodes = std::move(outdated)};
  }
  return is_expired ? std::optional<AdminOutcome>(AdminRefused{.reason = AdminRefusal::cannot_commit})
                    : std::nullopt;
}

std::optional<StatesCompared> StateComparison::build_result(base::Position position, bool is_expired) const {
  const auto found = comparisons_.find(position);
  const ReportedHashes reports = found == comparisons_.end() ? ReportedHashes() : found->second.reports;
  const raft::Configuration& members = log_.core().configuration();
  const StateVerdict verdict = judge_state_hashes(reports, members);
  StatesCompared outcome{.position = position, .nodes = {}};
  for (const raft::Member& member : raft::all_members(members)) {
    const auto state = reports.find(member);
    const bool is_reachable = member == self_ || is_reachable_(member);
    if (state != reports.end()) {
      outcome.nodes.push_back({member.id, verdict.classify(state->second)});
    } else if (!is_reachable || is_expired) {
      outcome.nodes.push_back({member.id, is_reachable ? StateMatch::not_reported : StateMatch::unreachable});
    } else {
      return std::nullopt;
    }
  }
  return outcome;
}

void StateComparison::stop() {
  for (VerifyOperation& verification : std::exchange(operations_, {})) {
    verification.pending.done(AdminRefused{.reason = AdminRefusal::not_leader});
  }
}

}  // namespace parley::node
