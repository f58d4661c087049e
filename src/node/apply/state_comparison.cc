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

// Several comparisons are kept, because a node may lag behind the others.
constexpr std::size_t kMostComparisons = 4;
constexpr std::int64_t kDay_ms = std::int64_t{24} * 3600 * 1000;
constexpr std::chrono::minutes kAgainAfterDifference{5};
// After this uptime, a member that has sent no Hello is assumed to run the newest release. Log compaction
// uses the same rule.
constexpr std::chrono::hours kSilentCountAsNew{1};
constexpr std::chrono::milliseconds kLongestAsking{60'000};
// How long to wait for more hashes before raising the alarm that no majority agrees.
constexpr std::chrono::seconds kToldWithin{10};

std::string words_for_nodes(const std::vector<base::NodeId>& nodes) {
  std::vector<std::uint32_t> ids;
  ids.reserve(nodes.size());
  for (const base::NodeId id : nodes) {
    ids.push_back(id.value());
  }
  return fmt::format("{} {}", ids.size() == 1 ? "node" : "nodes", fmt::join(ids, ", "));
}

}  // namespace

StateComparison::StateComparison(const RaftLog& log, const CommonCommand& commands, Send send,
                                 IsInTouch is_in_touch, SteadyTime now)
    : log_(log),
      commands_(commands),
      send_(std::move(send)),
      is_in_touch_(std::move(is_in_touch)),
      started_at_(now),
      self_(log.core().config().self) {}

StateComparison::Comparison& StateComparison::at(base::Position position, SteadyTime now) {
  const auto [found, is_new] = comparisons_.try_emplace(position);
  if (is_new) {
    found->second.begun_at = now;
    again_at_.reset();
  }
  return found->second;
}

void StateComparison::counted(const chat::CountedState& state, SteadyTime now) {
  Comparison& comparison = at(state.position, now);
  comparison.told[self_] = state;
  comparison.ask_at = now;
}

void StateComparison::on_report(const raft::Member& from, const StateReport& report, SteadyTime now) {
  Comparison& comparison = at(report.state.position, now);
  comparison.told[from] = report.state;
  const auto own = comparison.told.find(self_);
  const bool is_known = own != comparison.told.end();
  if (report.asks && (is_known || report.state.position <= begin_)) {
    const chat::CountedState nothing{.position = report.state.position, .kept = {}, .counted = {}};
    // If this reply is lost, the peer asks again.
    [[maybe_unused]] const bool sent = send_(from.id, StateReport{.state = is_known ? own->second : nothing});
  }
}

// Sends this node's hash to all members once. After that, it resends the hash with backoff to the members
// that have not reported, and asks for theirs. A member that has not reached the entry yet sends its hash
// unasked once it has.
void StateComparison::ask(Comparison& comparison, SteadyTime now) {
  const auto own = comparison.told.find(self_);
  if (own == comparison.told.end() || now < comparison.ask_at) {
    return;
  }
  const bool is_first = comparison.ask_every == Comparison().ask_every;
  comparison.ask_at = now + comparison.ask_every;
  comparison.ask_every = std::min(2 * comparison.ask_every, kLongestAsking);
  for (const raft::Member& member : raft::all_members(log_.core().configuration())) {
    const bool has_told = comparison.told.contains(member);
    if (member != self_ && (is_first || !has_told) &&
        commands_.knows(member, chat::CompareStates::kNumber, 0)) {
      [[maybe_unused]] const bool sent =
          send_(member.id, StateReport{.state = own->second, .asks = !has_told});
    }
  }
}

void StateComparison::look_at(base::Position position, Comparison& comparison, SteadyTime now) {
  const StateVerdict verdict = judge(comparison.told, log_.core().configuration());
  std::vector<base::NodeId> differing;
  for (const auto& [member, state] : comparison.told) {
    const Likeness likeness = verdict.of(state);
    if (likeness == Likeness::differs || likeness == Likeness::disputed) {
      differing.push_back(member.id);
    }
  }
  const bool is_alarm = verdict.is_disputed && now - comparison.begun_at >= kToldWithin;
  alarm_ = is_alarm ? fmt::format("as of entry {} the nodes have different data, and no majority agrees",
                                  position.value())
                    : "";
  const bool is_told = !differing.empty() && (verdict.right || is_alarm);
  differing_nodes_ = is_told ? static_cast<std::uint32_t>(differing.size()) : 0;
  if (is_told && differing != comparison.named) {
    again_at_ = now + kAgainAfterDifference;
    spdlog::error("as of entry {} {} {} other data than {}", position.value(), words_for_nodes(differing),
                  differing.size() == 1 ? "has" : "have",
                  verdict.right ? "most nodes, and takes theirs" : "the rest, and no majority agrees");
    comparison.named = std::move(differing);
  }
}

void StateComparison::tick(std::int64_t cluster_time_ms, SteadyTime now) {
  const std::int64_t day = cluster_time_ms / kDay_ms;
  // The daily comparison is proposed by the node that leads when the day begins.
  if (log_.core().role() != raft::Role::leader || !day_) {
    day_ = day;
    is_new_day_ = false;
  }
  is_new_day_ = is_new_day_ || day != std::exchange(day_, day);
  while (comparisons_.size() > kMostComparisons) {
    comparisons_.erase(comparisons_.begin());
  }
  for (auto& [position, comparison] : comparisons_) {
    ask(comparison, now);
  }
  if (!comparisons_.empty()) {
    const auto newest = std::prev(comparisons_.end());
    look_at(newest->first, newest->second, now);
  }
  std::vector<Ordered> left;
  for (Ordered& ordered : std::exchange(orders_, {})) {
    if (auto outcome = go_on(ordered, now)) {
      ordered.what.done(std::move(*outcome));
    } else {
      left.push_back(std::move(ordered));
    }
  }
  orders_ = std::move(left);
}

std::optional<base::Position> StateComparison::is_wrong() const {
  for (const auto& [position, comparison] : comparisons_) {
    const auto own = comparison.told.find(self_);
    if (position > settled_ && own != comparison.told.end() &&
        judge(comparison.told, log_.core().configuration()).of(own->second) == Likeness::differs) {
      return position;
    }
  }
  return std::nullopt;
}

// ---- The leader's part ----

// An earlier comparison proves that all members support the command, including any that have sent no Hello
// since this node started.
std::vector<base::NodeId> StateComparison::older_members(SteadyTime now) const {
  const bool are_silent_new = !comparisons_.empty() || now - started_at_ >= kSilentCountAsNew;
  std::vector<base::NodeId> older;
  for (const raft::Member& member : raft::all_members(log_.core().configuration())) {
    if (member.id != self_.id &&
        !commands_.knows(member, chat::CompareStates::kNumber, are_silent_new ? chat::kNewestCommand : 0)) {
      older.push_back(member.id);
    }
  }
  return older;
}

bool StateComparison::is_due(SteadyTime now) const {
  const bool is_wanted =
      std::ranges::any_of(orders_, [](const Ordered& ordered) { return !ordered.place.has_value(); });
  return (is_wanted || is_new_day_ || (again_at_ && now >= *again_at_)) && older_members(now).empty();
}

void StateComparison::proposed(const LogPlace& place) {
  is_new_day_ = false;
  again_at_.reset();
  for (Ordered& ordered : orders_) {
    if (!ordered.place) {
      ordered.place = place;
    }
  }
}

void StateComparison::order(PendingOrder order, SteadyTime now) {
  Ordered ordered{.what = std::move(order), .place = {}};
  if (auto outcome = go_on(ordered, now)) {
    ordered.what.done(std::move(*outcome));
  } else {
    orders_.push_back(std::move(ordered));
  }
}

std::optional<OrderOutcome> StateComparison::go_on(Ordered& ordered, SteadyTime now) const {
  const raft::Core& core = log_.core();
  const bool is_late = ordered.what.deadline <= now;
  if (ordered.place && core.commit_index() >= ordered.place->position &&
      core.term_at(ordered.place->position) == ordered.place->term) {
    auto outcome = compared(ordered.place->position, is_late);
    return outcome ? std::optional<OrderOutcome>(std::move(*outcome)) : std::nullopt;
  }
  if (core.role() != raft::Role::leader) {
    return OrderRefused{.why = OrderRefusal::not_leader};
  }
  if (ordered.place && core.term() != ordered.place->term) {
    ordered.place.reset();  // The entry may have been lost in a change of leader, so it is proposed again.
  }
  if (auto older = older_members(now); !older.empty()) {
    return OrderRefused{.why = OrderRefusal::older_release, .nodes = std::move(older)};
  }
  return is_late ? std::optional<OrderOutcome>(OrderRefused{.why = OrderRefusal::cannot_commit})
                 : std::nullopt;
}

std::optional<StatesCompared> StateComparison::compared(base::Position position, bool is_late) const {
  const auto found = comparisons_.find(position);
  const ToldStates told = found == comparisons_.end() ? ToldStates() : found->second.told;
  const raft::Configuration& members = log_.core().configuration();
  const StateVerdict verdict = judge(told, members);
  StatesCompared outcome{.position = position, .nodes = {}};
  for (const raft::Member& member : raft::all_members(members)) {
    const auto state = told.find(member);
    const bool is_in_touch = member == self_ || is_in_touch_(member);
    if (state != told.end()) {
      outcome.nodes.push_back({member.id, verdict.of(state->second)});
    } else if (!is_in_touch || is_late) {
      outcome.nodes.push_back({member.id, is_in_touch ? Likeness::not_counted : Likeness::silent});
    } else {
      return std::nullopt;
    }
  }
  return outcome;
}

void StateComparison::stop() {
  for (Ordered& ordered : std::exchange(orders_, {})) {
    ordered.what.done(OrderRefused{.why = OrderRefusal::not_leader});
  }
}

}  // namespace parley::node
