#include "sim/scenarios/failover.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ensure.h"
#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {
namespace {

constexpr Duration kWithin{20'000'000};
constexpr Duration kHangs{3'000'000};
constexpr Duration kLongReign{100'000'000};

// A healthy cluster that has been serving writes for a while. It uses the production log retention, so a node
// that was briefly down needs no snapshot.
class CalmCluster {
 public:
  explicit CalmCluster(const FailoverOptions& options, const raft::FlowConfig& flow = {})
      : cluster_({.seed = options.seed,
                  .nodes = options.nodes,
                  .flow = flow,
                  .log_write = options.log_write,
                  .retention = {}},
                 options.listener) {
    cluster_.links.set_news_spread(options.news_spread);
    cluster_.start();
    const bool works = cluster_.run_until([this] { return cluster_.people->have_all_gone_on(); }, kWithin);
    base::ensure(works, "a quiet cluster takes writes");
    cluster_.run_for(cluster_.rng.between(Duration(500'000), Duration(1'000'000)));
    leader_ = cluster_.leader();
    base::ensure(leader_ != nullptr, "a quiet cluster has a leader");
  }

  [[nodiscard]] ShippedCluster& cluster() { return cluster_; }
  [[nodiscard]] ShippedNode& leader() { return *leader_; }
  [[nodiscard]] std::vector<ShippedNode*> followers() {
    std::vector<ShippedNode*> all = cluster_.everybody();
    std::erase(all, leader_);
    return all;
  }

 private:
  ShippedCluster cluster_;
  ShippedNode* leader_ = nullptr;
};

}  // namespace

std::optional<ShippedFailover> replace_leader(const FailoverOptions& options, LeaderTrouble trouble) {
  CalmCluster calm(options);
  ShippedCluster& cluster = calm.cluster();
  const std::uint64_t term = calm.leader().status().term;
  const Time since = cluster.scheduler.now();
  switch (trouble) {
    case LeaderTrouble::killed:
      calm.leader().die(Death::killed);
      break;
    case LeaderTrouble::disk_hangs:
      calm.leader().stall_disk(kHangs);
      break;
    case LeaderTrouble::state_disk_full:
      calm.leader().fill_state_disk(true);
      break;
  }
  if (!cluster.run_until([&] { return cluster.ledger.newest_applied_term().value() > term; }, kWithin)) {
    return std::nullopt;
  }
  return ShippedFailover{.terms = cluster.ledger.newest_applied_term().value() - term,
                         .gap = cluster.scheduler.now() - since};
}

bool last_follower_takes_over(std::uint64_t seed) {
  // With these slow disks and small appends, the lagging follower needs several election timeouts to catch
  // up.
  CalmCluster calm({.seed = seed, .log_write = {Duration(15'000), Duration(30'000)}},
                   {.max_append_entries = 2, .max_inflight_appends = 2});
  ShippedCluster& cluster = calm.cluster();
  const std::vector<ShippedNode*> followers = calm.followers();
  followers[0]->die(Death::killed);
  cluster.run_for(Duration(4'000'000));
  followers[0]->start();
  followers[1]->die(Death::killed);
  calm.leader().fill_state_disk(true);
  return cluster.run_until([&] { return cluster.leader() == followers[0]; }, kWithin);
}

std::optional<Duration> leader_among_the_ill_stays(std::uint64_t seed) {
  CalmCluster calm({.seed = seed});
  ShippedCluster& cluster = calm.cluster();
  const std::vector<ShippedNode*> followers = calm.followers();
  followers[0]->fill_state_disk(true);
  followers[1]->stall_disk(kHangs);
  cluster.run_for(Duration(50'000));
  calm.leader().fill_state_disk(true);
  // The leader notices the full disk at its next commit of the state.
  if (!cluster.run_until([&] { return !calm.leader().status().trouble.empty(); }, kWithin)) {
    return std::nullopt;
  }
  const Time since = cluster.scheduler.now();
  if (!cluster.run_until([&] { return !calm.leader().status().is_leader; }, kWithin)) {
    return std::nullopt;
  }
  return cluster.scheduler.now() - since;
}

std::optional<IllFavourite> favour_the_ill(std::uint64_t seed, std::size_t times) {
  ShippedCluster cluster({.seed = seed, .stewardship = {.patience_ticks = 250}, .has_priorities = true}, {});
  cluster.start();
  ShippedNode* const favourite = cluster.everybody().back();
  const auto leads = [&] { return cluster.leader() == favourite; };
  if (!cluster.run_until(leads, kLongReign)) {
    return std::nullopt;
  }
  IllFavourite result;
  for (std::size_t i = 0; i < times; ++i) {
    favourite->stall_disk(kHangs);
    const Time since = cluster.scheduler.now();
    if (!cluster.run_until([&] { return cluster.leader() != favourite && cluster.leader() != nullptr; },
                           kWithin) ||
        !cluster.run_until(leads, kLongReign)) {
      return std::nullopt;
    }
    result.waits.push_back(cluster.scheduler.now() - since);
  }
  ShippedNode* const chosen = cluster.everybody().front();
  favourite->change_cluster(node::TransferLeadership{chosen->id()}, kWithin,
                            [](const node::OrderOutcome&) {});
  if (!cluster.run_until([&] { return cluster.leader() == chosen; }, kWithin)) {
    return std::nullopt;
  }
  cluster.run_for(kLongReign);
  result.does_choice_stay = cluster.leader() == chosen;
  return result;
}

std::optional<Duration> time_until_leader_resigns(const FailoverOptions& options, Traffic traffic,
                                                  const std::vector<DiskStall>& stalls) {
  constexpr Duration kSettles{2'000'000};
  CalmCluster calm(options);
  ShippedCluster& cluster = calm.cluster();
  ShippedNode& leader = calm.leader();
  if (traffic == Traffic::single_write) {
    cluster.people->stop();
    cluster.run_for(kSettles);
    leader.write(chat::Tick{}, kWithin, [](const base::Result<chat::CommandResult>&) {});
  }
  std::vector<ShippedNode*> nodes = calm.followers();
  nodes.insert(nodes.begin(), &leader);
  Duration end{0};
  for (const DiskStall& stall : stalls) {
    cluster.scheduler.after(stall.begins,
                            [node = nodes.at(stall.node), stall] { node->stall_disk(stall.lasts); });
    end = std::max(end, stall.begins + stall.lasts);
  }
  const std::uint64_t term = leader.status().term;
  const Time since = cluster.scheduler.now();
  const bool has_resigned = cluster.run_until(
      [&] { return !leader.status().is_leader || leader.status().term != term; }, end + kSettles);
  base::ensure(!cluster.history.violation(), "stalled disks break no promise");
  return has_resigned ? std::optional(cluster.scheduler.now() - since) : std::nullopt;
}

bool leader_survives_starved_follower(const FailoverOptions& options, Duration starved) {
  CalmCluster calm(options);
  const std::uint64_t term = calm.leader().status().term;
  calm.followers().front()->freeze(starved);
  calm.cluster().run_for(starved * 3);
  return calm.leader().status().is_leader && calm.leader().status().term == term;
}

}  // namespace parley::sim
