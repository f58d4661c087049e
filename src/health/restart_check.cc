#include "health/restart_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace parley::health {
namespace {

// A peer that is at most this many entries behind counts as caught up. It applies that many in a fraction of
// a second, so no write is delayed noticeably.
constexpr std::uint64_t kMaxLagEntries = 1'000;
// A peer counts as reliable only after it has run this long, because a node that crashes soon after every
// start can be ready for a moment.
constexpr double kMinUptime_s = 3;

using Obstacles = std::vector<std::string>;

bool responds(const NodeObservation& node) { return node.report && !node.report->is_in_other_cluster; }

// Returns how many entries the node has yet to apply, or 0 if it keeps up or does not respond.
std::uint64_t lag_of(const NodeObservation& node, const RestartSituation& situation) {
  const bool lags = responds(node) && node.report->applied_index + kMaxLagEntries < situation.commit_index;
  return lags ? situation.commit_index - node.report->applied_index : 0;
}

// Returns why the cluster cannot rely on `peer` during the restart, or nullopt if it can.
std::optional<std::string> find_weakness(const NodeObservation& peer, const RestartSituation& situation) {
  if (!peer.report) {
    return peer.closed_ports.empty()
               ? "does not respond"
               : fmt::format("does not respond at {}", fmt::join(peer.closed_ports, ", "));
  }
  const NodeReport& report = *peer.report;
  if (report.is_in_other_cluster) {
    return "belongs to another cluster";
  }
  if (!report.is_ready) {
    return report.problems.empty() ? "is not ready"
                                   : fmt::format("is not ready ({})", describe_problems(report));
  }
  if (!report.is_writable || report.is_disk_full) {
    return "does not accept writes";
  }
  if (const std::uint64_t lag = lag_of(peer, situation); lag > 0) {
    return fmt::format("is {} log entries behind", lag);
  }
  if (report.uptime_s.value_or(kMinUptime_s) < kMinUptime_s) {
    return "has only just started";
  }
  return std::nullopt;
}

void check_majority_without_self(const RestartSituation& situation, std::size_t voters,
                                 Obstacles& obstacles) {
  std::size_t reliable = 0;
  std::vector<std::string> weaknesses;
  for (const NodeObservation& peer : situation.nodes) {
    if (!peer.is_voter || peer.id == situation.self) {
      continue;
    }
    if (const auto weakness = find_weakness(peer, situation)) {
      weaknesses.push_back(fmt::format("node {} {}", peer.id, *weakness));
    } else {
      ++reliable;
    }
  }
  // A voter is reliable if find_weakness() finds nothing. Normally the reliable voters must form a majority
  // without this node. A cluster of two voters is an exception: it has no majority without this node, so
  // writes always pause during the restart. The check then requires only that the other voter is reliable, so
  // that writes resume as soon as this node is back.
  const std::size_t needed = std::min(voters / 2 + 1, voters - 1);
  if (reliable < needed) {
    const char* const consequence = voters == 2 ? "the chat might not resume when this node is back"
                                                : "the other voters would have no majority without this node";
    if (weaknesses.size() == 1) {
      obstacles.push_back(fmt::format("{}, so {}", weaknesses.front(), consequence));
    } else {
      // Each obstacle is printed as one line, and all weaknesses together can be too long for a line.
      obstacles.insert(obstacles.end(), weaknesses.begin(), weaknesses.end());
      obstacles.push_back(fmt::format("because of these nodes, {}", consequence));
    }
  }
}

// Adds an obstacle for each node that is joining. Promoting a joining node changes the size of the majority,
// and that could happen while the restarting node is down.
void check_joining_nodes(const RestartSituation& situation, std::size_t voters, Obstacles& obstacles) {
  const auto is_running_learner = [](const NodeObservation& node) {
    return !node.is_voter && responds(node);
  };
  // The second node of a cluster stays a learner until a third node joins. Without a third node, that learner
  // is not an obstacle, because the restart would otherwise wait forever for the learner's promotion.
  const bool can_promote = voters > 1 || std::ranges::count_if(situation.nodes, is_running_learner) > 1;
  for (const NodeObservation& peer : situation.nodes) {
    if (can_promote && is_running_learner(peer)) {
      obstacles.push_back(fmt::format("node {} is joining and is not a voter yet", peer.id));
    }
  }
}

// Adds an obstacle for each peer that is catching up from this node, the leader. A restart would abort the
// transfer of entries to that peer.
void check_catch_up(const RestartSituation& situation, Obstacles& obstacles) {
  for (const NodeObservation& peer : situation.nodes) {
    if (peer.id != situation.self && lag_of(peer, situation) > 0) {
      obstacles.push_back(fmt::format(
          "node {} is catching up from this node, the leader; wait, or run parley cluster transfer",
          peer.id));
    }
  }
}

// Adds an obstacle if every ready peer is missing chunks, because some files may then exist only on this
// node. If no peer is ready, this check adds nothing.
//
// Chunks that are lost on every node must not block a restart, because waiting would not bring them back. The
// chunks that this node is missing may be such lost chunks. A peer therefore counts as having all chunks if
// it is missing no more chunks than this node. This allowance does not apply to a peer whose disk for files
// is full, because that peer may be missing chunks for lack of space.
void check_file_copies(const RestartSituation& situation, const NodeObservation& self, Obstacles& obstacles) {
  const double own_missing = self.report ? self.report->missing_chunks : 0;
  bool has_ready_peer = false;
  for (const NodeObservation& peer : situation.nodes) {
    if (peer.id == self.id || !responds(peer) || !peer.report->is_ready) {
      continue;
    }
    has_ready_peer = true;
    const double missing = peer.report->missing_chunks;
    if (missing == 0 || (missing <= own_missing && !peer.report->is_file_disk_full)) {
      return;
    }
  }
  if (has_ready_peer) {
    obstacles.emplace_back(
        "every other ready node is missing file chunks, so some files may exist only on this node; run "
        "parley cluster verify to copy them");
  }
}

}  // namespace

RestartVerdict check_restart(const RestartSituation& situation) {
  RestartVerdict verdict;
  const auto self = std::ranges::find(situation.nodes, situation.self, &NodeObservation::id);
  if (self == situation.nodes.end()) {
    return verdict;
  }
  const auto voters =
      static_cast<std::size_t>(std::ranges::count_if(situation.nodes, &NodeObservation::is_voter));
  verdict.interrupts_chat = self->is_voter && voters <= 2;
  if (self->is_voter) {
    check_majority_without_self(situation, voters, verdict.obstacles);
    check_joining_nodes(situation, voters, verdict.obstacles);
  }
  // A membership change is an obstacle even if this node is listed as a learner. The change may be about to
  // promote this node. Or the change may be this node's demotion, which is not committed yet.
  if (situation.is_changing_membership) {
    verdict.obstacles.emplace_back("a change of membership is in progress");
  }
  if (situation.is_leader && !verdict.interrupts_chat && verdict.obstacles.empty()) {
    check_catch_up(situation, verdict.obstacles);
  }
  if (!verdict.interrupts_chat) {
    check_file_copies(situation, *self, verdict.obstacles);
  }
  if (situation.is_sending_snapshot) {
    verdict.obstacles.emplace_back("this node is sending a snapshot to another node");
  }
  if (situation.is_making_backup) {
    verdict.obstacles.emplace_back("this node is making a backup");
  }
  if (situation.is_ca_rotating) {
    verdict.obstacles.emplace_back("a rotation of the cluster's CA is in progress");
  }
  return verdict;
}

}  // namespace parley::health
