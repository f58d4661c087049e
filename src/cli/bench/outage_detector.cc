#include "cli/bench/outage_detector.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "cli/bench/number_format.h"

namespace parley::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;
using std::chrono::system_clock;

// This long after a gap or a change of leader, every responding node is assumed to know the current leader.
constexpr milliseconds kSettled{500};
// A follower may still report the old leader shortly after the new one has taken over. Gaps this close to a
// change of leader are therefore attributed to it.
constexpr milliseconds kNews{200};
constexpr std::chrono::seconds kForgotten{10};

system_clock::time_point wall_time(steady_clock::time_point time) {
  return system_clock::now() - std::chrono::duration_cast<system_clock::duration>(steady_clock::now() - time);
}

}  // namespace

void Outages::add(const std::vector<load::Gap>& gaps) { gaps_.insert(gaps_.end(), gaps.begin(), gaps.end()); }

// Turns the pending change of leader into an outage whose gap is the longest one near the change. The shorter
// gaps near the change are dropped, as parts of the same outage.
Outage Outages::take_change() {
  Outage outage{.gap = {.from = change_->to, .to = change_->to},
                .leader_before = change_->leader_before,
                .leader_after = leader_->node};
  std::erase_if(gaps_, [&](const load::Gap& gap) {
    const bool is_near = gap.to + kNews >= change_->from && gap.from <= change_->to + kNews;
    if (is_near && gap.length() > outage.gap.length()) {
      outage.gap = gap;
    }
    return is_near;
  });
  change_.reset();
  return outage;
}

std::vector<Outage> Outages::take(const std::optional<load::Leadership>& latest, const load::Gap& open) {
  std::vector<Outage> told;
  if (!latest) {
    return told;
  }
  if (leader_ && latest->term != leader_->term) {
    if (!change_) {
      change_ = Change{.leader_before = leader_->node, .from = leader_->asked, .to = {}};
    }
    change_->to = latest->asked;
  }
  leader_ = latest;
  if (change_) {
    if (change_->to + kSettled > latest->asked || open.length() >= over_) {
      return told;  // The gap that belongs to this change may not have ended yet.
    }
    told.push_back(take_change());
  }
  std::erase_if(gaps_, [&](const load::Gap& gap) {
    if (gap.length() >= over_ && gap.to + kSettled <= latest->asked) {
      told.push_back({.gap = gap, .leader_before = latest->node, .leader_after = latest->node});
      return true;
    }
    return gap.to + kForgotten <= latest->asked;
  });
  return told;
}

std::vector<Outage> Outages::finish(const load::Gap& open) {
  std::vector<Outage> told;
  if (change_) {
    told.push_back(take_change());
  }
  const std::uint32_t leader = leader_ ? leader_->node : 0;
  for (const load::Gap& gap : gaps_) {
    if (gap.length() >= over_) {
      told.push_back({.gap = gap, .leader_before = leader, .leader_after = leader});
    }
  }
  if (open.length() >= over_) {
    told.push_back({.gap = open, .leader_before = leader, .leader_after = 0, .is_over = false});
  }
  gaps_.clear();
  return told;
}

std::string describe(const Outage& outage) {
  const auto& [gap, before, after, is_over] = outage;
  const std::string length =
      gap.length().count() == 0 ? "no interruption" : "no answer for " + duration_text(gap.length());
  std::string who;
  if (!is_over) {
    who = "and none yet" + (before == 0 ? "" : fmt::format("; node {} led", before));
  } else if (before == after) {
    who = before == 0 ? "nobody knows who leads" : fmt::format("node {} leads as before", before);
  } else {
    who = fmt::format("node {} led, now node {}", before, after);
  }
  return fmt::format("{:%H:%M:%S}  {}, {}", fmt::localtime(system_clock::to_time_t(wall_time(gap.from))),
                     length, who);
}

std::string to_json(const Outage& outage) {
  const auto at = std::chrono::floor<milliseconds>(wall_time(outage.gap.from));
  const auto node = [](std::uint32_t id) { return id == 0 ? "null" : std::to_string(id); };
  return fmt::format(
      R"({{"at":"{:%Y-%m-%dT%H:%M:%S}.{:03}Z","gap_ms":{:.3f},"is_over":{},"leader_before":{},"leader_after":{}}})",
      fmt::gmtime(system_clock::to_time_t(at)), at.time_since_epoch().count() % 1000,
      to_ms(outage.gap.length()), outage.is_over, node(outage.leader_before), node(outage.leader_after));
}

}  // namespace parley::cli
