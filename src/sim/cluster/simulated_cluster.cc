#include "sim/cluster/simulated_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::sim {
namespace {

constexpr std::size_t kPeople = 5;
constexpr Duration kStartsWithin{200'000};
// Only one seed in this many compares each core with its previous state, because copying a core after every
// loop iteration is expensive.
constexpr std::uint64_t kComparesTurnsOneIn = 8;

std::vector<base::NodeId> ids(std::uint32_t count) {
  std::vector<base::NodeId> all;
  for (std::uint32_t id = 1; id <= count; ++id) {
    all.emplace_back(id);
  }
  return all;
}

}  // namespace

ShippedCluster::ShippedCluster(const ClusterOptions& options, Listener listener)
    : rng(options.seed),
      story(scheduler, std::move(listener)),
      history(story),
      links(scheduler, rng.fork()),
      ledger(history, options.flow),
      cores(history, ledger, options.seed % kComparesTurnsOneIn == 0),
      world{.scheduler = scheduler,
            .links = links,
            .history = history,
            .ledger = ledger,
            .cores = cores,
            .story = story,
            .listed = {},
            .flow = options.flow,
            .log_write = options.log_write,
            .retention = options.retention,
            .stewardship = options.stewardship,
            .has_priorities = options.has_priorities,
            .plant = options.plant} {
  for (const base::NodeId id : ids(options.nodes)) {
    world.listed.push_back({id, peer_address_of(id)});
  }
  for (const base::NodeId id : ids(options.nodes)) {
    nodes.push_back(std::make_unique<ShippedNode>(world, id, rng.fork()));
  }
  people = std::make_unique<People>(world, nodes, kPeople, rng.fork());
}

void ShippedCluster::start() {
  for (const auto& node : nodes) {
    scheduler.after(rng.between(Duration(0), kStartsWithin), [&each = *node] { each.start(); });
  }
  people->start();
}

void ShippedCluster::observe_status(ShippedNode::StatusObserver observer) {
  status_observer_ = std::move(observer);
  for (const auto& node : nodes) {
    node->observe_status(status_observer_);
  }
}

ShippedNode& ShippedCluster::add_node() {
  ShippedWorld around = world;
  around.listed.clear();
  for (const auto& node : nodes) {
    around.join.push_back(peer_address_of(node->id()));
  }
  nodes.push_back(std::make_unique<ShippedNode>(
      std::move(around), base::NodeId(static_cast<std::uint32_t>(nodes.size() + 1)), rng.fork()));
  nodes.back()->observe_status(status_observer_);
  people->ask_also(*nodes.back());
  return *nodes.back();
}

bool ShippedCluster::run_until(const std::function<bool()>& is_done, Duration limit) {
  const Time deadline = scheduler.now() + limit;
  while (!history.violation() && scheduler.now() <= deadline) {
    if (is_done()) {
      return true;
    }
    if (!scheduler.run_next()) {
      return false;
    }
  }
  return false;
}

void ShippedCluster::run_for(Duration time) {
  run_until([] { return false; }, time);
}

std::vector<ShippedNode*> ShippedCluster::everybody() const {
  std::vector<ShippedNode*> all;
  std::ranges::transform(nodes, std::back_inserter(all), &std::unique_ptr<ShippedNode>::get);
  return all;
}

ShippedNode* ShippedCluster::leader() const {
  ShippedNode* found = nullptr;
  for (const auto& node : nodes) {
    if (node->runs() && node->status().is_leader &&
        (found == nullptr || node->status().term > found->status().term)) {
      found = node.get();
    }
  }
  return found;
}

}  // namespace parley::sim
