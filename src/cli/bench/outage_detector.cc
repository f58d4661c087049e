#include "cli/bench/outage_detector.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "cli/bench/number_format.h"

namespace parley::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;
using std::chrono::system_clock;

// Once this much time has passed since a gap or a change of leader, every responding node is assumed to know
// the current leader.
constexpr milliseconds kSettleTime{500};
// A follower may still report the old leader shortly after the new one has taken over, so the observed time
// of a change of leader is imprecise. A gap that is within this time of a change is therefore attributed to
// that change.
constexpr milliseconds kLeaderReportLag{200};
constexpr std::chrono::seconds kGapRetention{10};

system_clock::time_point wall_time(steady_clock::time_point time) {
  return system_clock::now() - std::chrono::duration_cast<system_clock::duration>(steady_clock::now() - time);
}

}  // namespace

void OutageDetector::add(const std::vector<load::Gap>& gaps) {
  gaps_.insert(gaps_.end(), gaps.begin(), gaps.end());
}

// Returns the outage that belongs to the change of leader in `change_`, and clears `change_`. A gap belongs
// to the change if it overlaps the change or is within kLeaderReportLag of it. The longest such gap becomes
// the outage's gap. The shorter ones are dropped, because they are parts of the same outage.
Outage OutageDetector::take_change() {
  Outage outage{.gap = {.from = change_->to, .to = change_->to},
                .leader_before = change_->leader_before,
                .leader_after = leader_->node};
  std::erase_if(gaps_, [&](const load::Gap& gap) {
    const bool is_near =
        gap.to + kLeaderReportLag >= change_->from && gap.from <= change_->to + kLeaderReportLag;
    if (is_near && gap.length() > outage.gap.length()) {
      outage.gap = gap;
    }
    return is_near;
  });
  change_.reset();
  return outage;
}

std::vector<Outage> OutageDetector::take_completed(const std::optional<load::LeaderInfo>& latest,
                                                   const load::Gap& open_gap) {
  std::vector<Outage> outages;
  if (!latest) {
    return outages;
  }
  if (leader_ && latest->term != leader_->term) {
    if (!change_) {
      change_ = LeaderChange{.leader_before = leader_->node, .from = leader_->requested_at, .to = {}};
    }
    change_->to = latest->requested_at;
  }
  leader_ = latest;
  if (change_) {
    if (change_->to + kSettleTime > latest->requested_at || open_gap.length() >= min_gap_) {
      // The gap that belongs to the change of leader may not have ended yet, so leave the outage for a later
      // call of this method.
      return outages;
    }
    outages.push_back(take_change());
  }
  std::erase_if(gaps_, [&](const load::Gap& gap) {
    if (gap.length() >= min_gap_ && gap.to + kSettleTime <= latest->requested_at) {
      outages.push_back({.gap = gap, .leader_before = latest->node, .leader_after = latest->node});
      return true;
    }
    return gap.to + kGapRetention <= latest->requested_at;
  });
  return outages;
}

std::vector<Outage> OutageDetector::finish(const load::Gap& open_gap) {
  std::vector<Outage> outages;
  if (change_) {
    outages.push_back(take_change());
  }
  const std::uint32_t leader = leader_ ? leader_->node : 0;
  for (const load::Gap& gap : gaps_) {
    if (gap.length() >= min_gap_) {
      outages.push_back({.gap = gap, .leader_before = leader, .leader_after = leader});
    }
  }
  if (open_gap.length() >= min_gap_) {
    outages.push_back({.gap = open_gap, .leader_before = leader, .leader_after = 0, .has_ended = false});
  }
  gaps_.clear();
  return outages;
}

std::string describe(const Outage& outage) {
  const auto& [gap, before, after, has_ended] = outage;
  const std::string length =
      gap.length().count() == 0 ? "no interruption" : "no response for " + format_duration(gap.length());
  std::string leader_text;
  if (!has_ended) {
    leader_text = "still ongoing" + (before == 0 ? "" : fmt::format("; the leader was node {}", before));
  } else if (before == after) {
    leader_text = before == 0 ? "the leader is unknown" : fmt::format("node {} is still the leader", before);
  } else {
    leader_text = fmt::format("the leader changed from node {} to node {}", before, after);
  }
  return fmt::format("{:%H:%M:%S}  {}, {}", fmt::localtime(system_clock::to_time_t(wall_time(gap.from))),
                     length, leader_text);
}

std::string to_json(const Outage& outage) {
  const auto at = std::chrono::floor<milliseconds>(wall_time(outage.gap.from));
  const auto node = [](std::uint32_t id) { return id == 0 ? "null" : std::to_string(id); };
  return fmt::format(
      R"({{"at":"{:%Y-%m-%dT%H:%M:%S}.{:03}Z","gap_ms":{:.3f},"is_over":{},"leader_before":{},"leader_after":{}}})",
      fmt::gmtime(system_clock::to_time_t(at)), at.time_since_epoch().count() % 1000,
      to_ms(outage.gap.length()), outage.has_ended, node(outage.leader_before), node(outage.leader_after));
}

}  // namespace parley::cli
