#include "sim/cluster/simulated_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::sim {
namespace {

constexpr std::size_t kClientCount = 5;
constexpr Duration kStartSpread{200'000};
// An optional check compares each Raft core with a copy from its previous loop iteration, to detect changes
// that Raft forbids. Making those copies is expensive, so only one seed in this many enables the check.
constexpr std::uint64_t kCompareIterationsOneIn = 8;

std::vector<base::NodeId> node_ids(std::uint32_t count) {
  std::vector<base::NodeId> all;
  for (std::uint32_t id = 1; id <= count; ++id) {
    all.emplace_back(id);
  }
  return all;
}

}  // namespace

SimulatedCluster::SimulatedCluster(const ClusterOptions& options, TraceListener listener)
    : rng(options.seed),
      trace(scheduler, std::move(listener)),
      history(trace),
      network(scheduler, rng.fork()),
      log_checker(history, options.flow),
      consensus_checker(history, log_checker, options.seed % kCompareIterationsOneIn == 0),
      context{.scheduler = scheduler,
              .network = network,
              .history = history,
              .log_checker = log_checker,
              .consensus_checker = consensus_checker,
              .trace = trace,
              .listed = {},
              .flow = options.flow,
              .log_write = options.log_write,
              .retention = options.retention,
              .membership_policy = options.membership_policy,
              .apply_stall_timeout = options.apply_stall_timeout,
              .has_priorities = options.has_priorities,
              .planted_bug = options.planted_bug} {
  for (const base::NodeId id : node_ids(options.nodes)) {
    context.listed.push_back({id, peer_address_of(id)});
  }
  for (const base::NodeId id : node_ids(options.nodes)) {
    nodes.push_back(std::make_unique<SimulatedNode>(context, id, rng.fork()));
  }
  clients = std::make_unique<SimulatedClients>(context, nodes, kClientCount, rng.fork());
}

void SimulatedCluster::start() {
  for (const auto& node : nodes) {
    scheduler.after(rng.between(Duration(0), kStartSpread), [&each = *node] { each.start(); });
  }
  clients->start();
}

void SimulatedCluster::observe_status(SimulatedNode::StatusObserver observer) {
  status_observer_ = std::move(observer);
  for (const auto& node : nodes) {
    node->observe_status(status_observer_);
  }
}

SimulatedNode& SimulatedCluster::add_node() {
  NodeContext node_context = context;
  node_context.listed.clear();
  for (const auto& node : nodes) {
    node_context.join.push_back(peer_address_of(node->id()));
  }
  nodes.push_back(std::make_unique<SimulatedNode>(
      std::move(node_context), base::NodeId(static_cast<std::uint32_t>(nodes.size() + 1)), rng.fork()));
  nodes.back()->observe_status(status_observer_);
  clients->also_use(*nodes.back());
  return *nodes.back();
}

bool SimulatedCluster::run_until(const std::function<bool()>& is_done, Duration timeout) {
  const Time deadline = scheduler.now() + timeout;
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

void SimulatedCluster::run_for(Duration time) {
  run_until([] { return false; }, time);
}

std::vector<SimulatedNode*> SimulatedCluster::all_nodes() const {
  std::vector<SimulatedNode*> all;
  std::ranges::transform(nodes, std::back_inserter(all), &std::unique_ptr<SimulatedNode>::get);
  return all;
}

SimulatedNode* SimulatedCluster::leader() const {
  SimulatedNode* found = nullptr;
  for (const auto& node : nodes) {
    if (node->is_running() && node->status().is_leader &&
        (found == nullptr || node->status().term > found->status().term)) {
      found = node.get();
    }
  }
  return found;
}

}  // namespace parley::sim
