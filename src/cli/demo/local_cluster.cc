#include "cli/demo/local_cluster.h"

#include <fmt/format.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <system_error>
#include <utility>

#include "base/ensure.h"
#include "cli/demo/namespace_network.h"
#include "cli/demo/peer_proxies.h"
#include "cli/launcher/free_ports.h"
#include "cli/launcher/node_command.h"

namespace parley::demo {
namespace {

// Returns true if the loopback port is free. Ignores connections in TIME_WAIT, so that a demo that is
// restarted at once gets the same ports again.
bool is_port_free(int port) {
  return launcher::is_port_free(static_cast<std::uint16_t>(port), {.ignores_time_wait = true});
}

constexpr int kPortStep = 10;  // The distance between the ports of consecutive nodes.
constexpr int kFirstClientPort = 7700;
constexpr int kFirstPeerPort = 7701;
constexpr int kFirstHttpPort = 8080;

// Returns the offset from the default ports, a multiple of 100, at which the client and peer ports of nine
// nodes are all free. `./dev run` also looks for such a block of ports. It is not enough to pick single free
// ports, because such a port may belong to a stopped node of another cluster, whose running nodes still
// connect to it.
int find_port_offset() {
  constexpr int kNodesPerBlock = 9;  // The size limit of any Parley cluster. The demo's own limit is lower.
  for (int offset = 0; offset < 50'000; offset += 100) {
    int node = 0;
    while (node < kNodesPerBlock && is_port_free(kFirstClientPort + offset + kPortStep * node) &&
           is_port_free(kFirstPeerPort + offset + kPortStep * node)) {
      ++node;
    }
    if (node == kNodesPerBlock) {
      return offset;
    }
  }
  base::stop_process("no block of free ports was found for the demo");
}

base::Address on_loopback(int port) { return {"127.0.0.1", static_cast<std::uint16_t>(port)}; }

// Chooses the client and peer ports of all possible nodes, preferring the default ports. The web app's port
// stays zero until allocate_node() chooses it.
std::vector<NodeAddresses> loopback_nodes() {
  const int offset = find_port_offset();
  std::vector<NodeAddresses> nodes;
  for (int node = 0; node < kMaxNodes; ++node) {
    const int node_offset = offset + kPortStep * node;
    nodes.push_back({.client = on_loopback(kFirstClientPort + node_offset),
                     .http = on_loopback(0),
                     .peer = on_loopback(kFirstPeerPort + node_offset)});
  }
  return nodes;
}

template <class Network>
std::expected<std::unique_ptr<PeerNetwork>, std::string> as_network(
    std::expected<std::unique_ptr<Network>, std::string> opened) {
  if (!opened) {
    return std::unexpected(opened.error());
  }
  return std::unique_ptr<PeerNetwork>(*std::move(opened));
}

}  // namespace

std::string to_string(ProcessState state) {
  switch (state) {
    case ProcessState::running:
      return "running";
    case ProcessState::stopping:
      return "stopping";
    case ProcessState::stopped:
      return "stopped";
    case ProcessState::killed:
      return "killed";
    case ProcessState::frozen:
      return "frozen";
    case ProcessState::cut_off:
      return "cut off";
    case ProcessState::crashed:
      return "DIED";
  }
  base::stop_process("unknown ProcessState value");
}

std::expected<std::unique_ptr<LocalCluster>, std::string> LocalCluster::open(LocalClusterOptions options) {
  std::unique_ptr<LocalCluster> cluster(new LocalCluster(std::move(options)));
  auto network = cluster->options_.namespaces ? as_network(NamespaceNetwork::open(kMaxNodes))
                                              : as_network(PeerProxies::open(loopback_nodes()));
  if (!network) {
    return std::unexpected(network.error());
  }
  cluster->network_ = *std::move(network);
  while (cluster->size() < cluster->options_.nodes) {
    cluster->allocate_node();
  }
  return cluster;
}

// Adds a node to the list. Unless `network_` has assigned the node an HTTP port, the node gets the next free
// port from 8080 on, so that the URL of its web app usually stays the same between runs.
void LocalCluster::allocate_node() {
  NodeAddresses addresses = network_->addresses(size() + 1);
  if (addresses.http.port == 0) {
    int port = nodes_.empty() ? kFirstHttpPort : nodes_.back().addresses.http.port + 1;
    while (!is_port_free(port)) {
      ++port;
    }
    addresses.http = on_loopback(port);
  }
  nodes_.push_back({.addresses = std::move(addresses), .child = {}});
}

std::string LocalCluster::size_in_words() const {
  constexpr std::array kWords = {"five", "six", "seven"};
  return kWords.at(static_cast<std::size_t>(size() - kInitialNodes));
}

LocalCluster::~LocalCluster() { nodes_.clear(); }

std::string LocalCluster::web_app_url(int node) const {
  return fmt::format("http://{}/", base::to_string(addresses(node).http));
}

ProcessState LocalCluster::state_of(int node) const { return at(node).state; }

int LocalCluster::count(ProcessState state) const {
  return static_cast<int>(std::ranges::count(nodes_, state, &Node::state));
}

std::filesystem::path LocalCluster::data_folder(int node) const {
  return launcher::node_data_folder(options_.folder, node);
}

std::filesystem::path LocalCluster::log_file(int node) const {
  return launcher::node_log_file(options_.folder, node);
}

// Returns the command line of a node. The initial nodes list each other in --cluster, with the addresses of
// this run. A node that is added later lists the initial nodes in --join, so that it can join through any of
// them that is running.
std::vector<std::string> LocalCluster::command(int node) const {
  std::vector<launcher::Peer> initial_nodes;
  for (int id = 1; id <= options_.nodes; ++id) {
    initial_nodes.push_back({.node = id, .address = addresses(id).advertised_peer});
  }
  const NodeAddresses& own = addresses(node);
  return launcher::node_command({.wrapper = network_->command_prefix(node),
                                 .program = options_.program,
                                 .cluster_folder = options_.folder,
                                 .node = node,
                                 .client = own.client,
                                 .peer = own.peer,
                                 .http = own.http,
                                 .joins = node > options_.nodes,
                                 .peers = std::move(initial_nodes),
                                 .extra_flags = network_->extra_flags(node)});
}

std::expected<void, std::string> LocalCluster::start(int node) {
  auto child = launcher::ChildProcess::start(command(node), log_file(node), launcher::ProcessGroup::separate);
  if (!child) {
    return std::unexpected(child.error());
  }
  network_->on_node_started(node, child->pid());
  at(node).child = *std::move(child);
  at(node).state = ProcessState::running;
  return {};
}

std::expected<void, std::string> LocalCluster::start_all() {
  for (int node = 1; node <= size(); ++node) {
    if (auto done = bring_back(node); !done) {
      return done;
    }
  }
  return {};
}

void LocalCluster::kill(int node) {
  Node& entry = at(node);
  if (!entry.child) {
    return;
  }
  if (entry.state == ProcessState::cut_off) {
    network_->heal(node);
  }
  entry.child->send_signal(SIGKILL);
  entry.child->wait();
  entry.child.reset();
  entry.state = ProcessState::killed;
}

void LocalCluster::freeze(int node) {
  if (is_up(node)) {
    at(node).child->freeze();
    at(node).state = ProcessState::frozen;
  }
}

void LocalCluster::cut_off(int node) {
  if (is_up(node)) {
    network_->cut(node);
    at(node).state = ProcessState::cut_off;
  }
}

std::expected<void, std::string> LocalCluster::bring_back(int node) {
  Node& entry = at(node);
  switch (entry.state) {
    case ProcessState::running:
    case ProcessState::stopping:
      return {};
    case ProcessState::frozen:
      entry.child->send_signal(SIGCONT);
      break;
    case ProcessState::cut_off:
      network_->heal(node);
      break;
    default:
      return start(node);
  }
  entry.state = ProcessState::running;
  return {};
}

std::expected<void, std::string> LocalCluster::wipe(int node) {
  kill(node);
  std::error_code error;
  std::filesystem::remove_all(data_folder(node), error);
  if (error) {
    return std::unexpected(fmt::format("cannot delete {}: {}", data_folder(node).string(), error.message()));
  }
  return start(node);
}

std::expected<int, std::string> LocalCluster::add() {
  if (size() == kMaxNodes) {
    return std::unexpected("the demo supports at most seven nodes");
  }
  allocate_node();
  if (auto started = start(size()); !started) {
    nodes_.pop_back();
    return std::unexpected(started.error());
  }
  return size();
}

void LocalCluster::request_stop_all() {
  for (int node = 1; node <= size(); ++node) {
    Node& entry = at(node);
    if (entry.child) {
      [[maybe_unused]] const auto healed = bring_back(node);
      entry.child->send_signal(SIGTERM);
      entry.state = ProcessState::stopping;
    }
  }
}

void LocalCluster::kill_all() {
  for (int node = 1; node <= size(); ++node) {
    kill(node);
  }
}

bool LocalCluster::has_running_process() const {
  return std::ranges::any_of(nodes_, [](const Node& node) { return node.child.has_value(); });
}

std::string LocalCluster::last_log_line(int node) const {
  std::ifstream file(log_file(node));
  std::string line;
  std::string last;
  while (std::getline(file, line)) {
    last = line.empty() ? last : line;
  }
  return last;
}

std::vector<std::string> LocalCluster::reap_exited() {
  std::vector<std::string> crashes;
  for (int node = 1; node <= size(); ++node) {
    Node& entry = at(node);
    const auto status = entry.child ? entry.child->poll_exit() : std::nullopt;
    if (!status) {
      continue;
    }
    entry.child.reset();
    if (entry.state == ProcessState::cut_off) {
      network_->heal(node);
    }
    if (entry.state == ProcessState::stopping && WIFEXITED(*status) && WEXITSTATUS(*status) == 0) {
      entry.state = ProcessState::stopped;
      continue;
    }
    entry.state = ProcessState::crashed;
    crashes.push_back(fmt::format(
        "node {} exited unexpectedly ({} {}): {}", node, WIFSIGNALED(*status) ? "signal" : "exit code",
        WIFSIGNALED(*status) ? WTERMSIG(*status) : WEXITSTATUS(*status), last_log_line(node)));
  }
  return crashes;
}

}  // namespace parley::demo
