#include "sim/scenarios/failover.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ensure.h"
#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kScenarioTimeout{20'000'000};
constexpr Duration kDiskHangTime{3'000'000};
constexpr Duration kLongWait{100'000'000};

// A healthy cluster that has been serving writes for a while. It uses the production log retention, so a node
// that was briefly down needs no snapshot.
class SteadyCluster {
 public:
  explicit SteadyCluster(const FailoverOptions& options, const raft::FlowConfig& flow = {})
      : cluster_({.seed = options.seed,
                  .nodes = options.nodes,
                  .flow = flow,
                  .log_write = options.log_write,
                  .retention = {}},
                 options.listener) {
    cluster_.network.set_close_notice_spread(options.close_notice_spread);
    cluster_.start();
    const bool works =
        cluster_.run_until([this] { return cluster_.clients->have_all_progressed(); }, kScenarioTimeout);
    base::ensure(works, "a cluster without faults accepts writes");
    cluster_.run_for(cluster_.rng.between(Duration(500'000), Duration(1'000'000)));
    leader_ = cluster_.leader();
    base::ensure(leader_ != nullptr, "a cluster without faults has a leader");
  }

  [[nodiscard]] SimulatedCluster& cluster() { return cluster_; }
  [[nodiscard]] SimulatedNode& leader() { return *leader_; }
  [[nodiscard]] std::vector<SimulatedNode*> followers() {
    std::vector<SimulatedNode*> all = cluster_.all_nodes();
    std::erase(all, leader_);
    return all;
  }

 private:
  SimulatedCluster cluster_;
  SimulatedNode* leader_ = nullptr;
};

}  // namespace

std::optional<FailoverResult> replace_leader(const FailoverOptions& options, LeaderFault fault) {
  SteadyCluster fixture(options);
  SimulatedCluster& cluster = fixture.cluster();
  const std::uint64_t term = fixture.leader().status().term;
  const Time since = cluster.scheduler.now();
  switch (fault) {
    case LeaderFault::killed:
      fixture.leader().crash(CrashKind::killed);
      break;
    case LeaderFault::disk_hangs:
      fixture.leader().stall_disk(kDiskHangTime);
      break;
    case LeaderFault::state_disk_full:
      fixture.leader().fill_state_disk(true);
      break;
  }
  if (!cluster.run_until([&] { return cluster.log_checker.newest_applied_term().value() > term; },
                         kScenarioTimeout)) {
    return std::nullopt;
  }
  return FailoverResult{.terms = cluster.log_checker.newest_applied_term().value() - term,
                        .downtime = cluster.scheduler.now() - since};
}

bool last_follower_takes_over(std::uint64_t seed) {
  // With these slow disks and small appends, the lagging follower needs several election timeouts to catch
  // up.
  SteadyCluster fixture({.seed = seed, .log_write = {Duration(15'000), Duration(30'000)}},
                        {.max_append_entries = 2, .max_inflight_appends = 2});
  SimulatedCluster& cluster = fixture.cluster();
  const std::vector<SimulatedNode*> followers = fixture.followers();
  followers[0]->crash(CrashKind::killed);
  cluster.run_for(Duration(4'000'000));
  followers[0]->start();
  followers[1]->crash(CrashKind::killed);
  fixture.leader().fill_state_disk(true);
  return cluster.run_until([&] { return cluster.leader() == followers[0]; }, kScenarioTimeout);
}

std::optional<Duration> time_until_step_down_without_successor(std::uint64_t seed) {
  SteadyCluster fixture({.seed = seed});
  SimulatedCluster& cluster = fixture.cluster();
  const std::vector<SimulatedNode*> followers = fixture.followers();
  followers[0]->fill_state_disk(true);
  followers[1]->stall_disk(kDiskHangTime);
  cluster.run_for(Duration(50'000));
  fixture.leader().fill_state_disk(true);
  // The leader notices the full disk at its next commit of the state.
  if (!cluster.run_until([&] { return !fixture.leader().status().trouble.empty(); }, kScenarioTimeout)) {
    return std::nullopt;
  }
  const Time since = cluster.scheduler.now();
  if (!cluster.run_until([&] { return !fixture.leader().status().is_leader; }, kScenarioTimeout)) {
    return std::nullopt;
  }
  return cluster.scheduler.now() - since;
}

std::optional<FlakyPreferredLeaderResult> run_flaky_preferred_leader(std::uint64_t seed, std::size_t times) {
  SimulatedCluster cluster(
      {.seed = seed, .membership_policy = {.patience_ticks = 250}, .has_priorities = true}, {});
  cluster.start();
  SimulatedNode* const preferred = cluster.all_nodes().back();
  const auto leads = [&] { return cluster.leader() == preferred; };
  if (!cluster.run_until(leads, kLongWait)) {
    return std::nullopt;
  }
  FlakyPreferredLeaderResult result;
  for (std::size_t i = 0; i < times; ++i) {
    preferred->stall_disk(kDiskHangTime);
    const Time since = cluster.scheduler.now();
    if (!cluster.run_until([&] { return cluster.leader() != preferred && cluster.leader() != nullptr; },
                           kScenarioTimeout) ||
        !cluster.run_until(leads, kLongWait)) {
      return std::nullopt;
    }
    result.waits.push_back(cluster.scheduler.now() - since);
  }
  SimulatedNode* const chosen = cluster.all_nodes().front();
  preferred->change_cluster(node::TransferLeadership{chosen->id()}, kScenarioTimeout,
                            [](const node::AdminOutcome&) {});
  if (!cluster.run_until([&] { return cluster.leader() == chosen; }, kScenarioTimeout)) {
    return std::nullopt;
  }
  cluster.run_for(kLongWait);
  result.operator_choice_stays = cluster.leader() == chosen;
  return result;
}

std::optional<Duration> time_until_leader_resigns(const FailoverOptions& options, Traffic traffic,
                                                  const std::vector<DiskStall>& stalls) {
  constexpr Duration kSettleTime{2'000'000};
  SteadyCluster fixture(options);
  SimulatedCluster& cluster = fixture.cluster();
  SimulatedNode& leader = fixture.leader();
  if (traffic == Traffic::single_write) {
    cluster.clients->stop();
    cluster.run_for(kSettleTime);
    leader.write(chat::Tick{}, kScenarioTimeout, [](const base::Result<chat::CommandResult>&) {});
  }
  std::vector<SimulatedNode*> nodes = fixture.followers();
  nodes.insert(nodes.begin(), &leader);
  Duration end{0};
  for (const DiskStall& stall : stalls) {
    cluster.scheduler.after(stall.start,
                            [node = nodes.at(stall.node), stall] { node->stall_disk(stall.duration); });
    end = std::max(end, stall.start + stall.duration);
  }
  const std::uint64_t term = leader.status().term;
  const Time since = cluster.scheduler.now();
  const bool has_resigned = cluster.run_until(
      [&] { return !leader.status().is_leader || leader.status().term != term; }, end + kSettleTime);
  base::ensure(!cluster.history.violation(), "stalled disks cause no violation");
  return has_resigned ? std::optional(cluster.scheduler.now() - since) : std::nullopt;
}

ApplyHangResult run_apply_hang(const FailoverOptions& options, HungNodes hung, Duration duration) {
  SteadyCluster fixture(options);
  SimulatedCluster& cluster = fixture.cluster();
  SimulatedNode& leader = fixture.leader();
  for (SimulatedNode* node : hung == HungNodes::all ? cluster.all_nodes() : std::vector{&leader}) {
    node->hang_apply_thread(duration);
  }
  const Time since = cluster.scheduler.now();
  const auto rest_of_hang = [&] { return std::max(Duration(0), since + duration - cluster.scheduler.now()); };
  // The first success may be due to earlier operations, so wait for a second one.
  const auto serves_clients_within = [&](Duration timeout) {
    int rounds = 0;
    return cluster.run_until([&] { return cluster.clients->have_all_progressed() && ++rounds >= 2; },
                             timeout);
  };

  ApplyHangResult result;
  if (cluster.run_until([&] { return !leader.status().is_leader; }, duration)) {
    result.resigned_after = cluster.scheduler.now() - since;
    result.served_clients_during_hang = serves_clients_within(rest_of_hang());
  }
  cluster.run_for(rest_of_hang());
  const auto are_all_ready = [&] {
    return std::ranges::all_of(cluster.all_nodes(), &SimulatedNode::is_ready);
  };
  result.has_recovered =
      cluster.run_until(are_all_ready, kScenarioTimeout) && serves_clients_within(kScenarioTimeout);
  base::ensure(!cluster.history.violation(), "a hung apply thread causes no violation");
  return result;
}

bool leader_survives_starved_follower(const FailoverOptions& options, Duration starved) {
  SteadyCluster fixture(options);
  const std::uint64_t term = fixture.leader().status().term;
  fixture.followers().front()->freeze(starved);
  fixture.cluster().run_for(starved * 3);
  return fixture.leader().status().is_leader && fixture.leader().status().term == term;
}

}  // namespace parley::sim
