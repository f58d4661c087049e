#include "cli/demo/local_cluster.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <system_error>
#include <utility>

#include "base/ensure.h"
#include "cli/demo/namespace_network.h"
#include "cli/demo/peer_proxies.h"

namespace parley::demo {
namespace {

bool is_free(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int yes = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
  const bool free = ::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  ::close(socket);
  return free;
}

constexpr int kStep = 10;  // The distance between the ports of consecutive nodes.
constexpr int kFirstClientPort = 7700;
constexpr int kFirstPeerPort = 7701;
constexpr int kFirstHttpPort = 8080;

// Returns the offset from the default ports, a multiple of 100, at which the ports of a full-sized cluster
// are all free. `./dev run` does the same. Each cluster takes a whole block of 100 ports: the port of another
// cluster's dead node is also free, but that cluster's running nodes still connect to it.
int free_hundred() {
  constexpr int kHundred = 9;  // The largest possible cluster.
  for (int moved = 0; moved < 50'000; moved += 100) {
    int node = 0;
    while (node < kHundred && is_free(kFirstClientPort + moved + kStep * node) &&
           is_free(kFirstPeerPort + moved + kStep * node)) {
      ++node;
    }
    if (node == kHundred) {
      return moved;
    }
  }
  base::stop_process("there are free ports");
}

base::Address on_loopback(int port) { return {"127.0.0.1", static_cast<std::uint16_t>(port)}; }

// Chooses the client and peer ports of all possible nodes, preferring the default ports. The web app's port
// stays zero until allocate_node() chooses it.
std::vector<NodeAddresses> loopback_nodes() {
  const int moved = free_hundred();
  std::vector<NodeAddresses> nodes;
  for (int node = 0; node < kMostNodes; ++node) {
    const int by = moved + kStep * node;
    nodes.push_back({.client = on_loopback(kFirstClientPort + by),
                     .http = on_loopback(0),
                     .peer = on_loopback(kFirstPeerPort + by)});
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

std::string to_string(Condition condition) {
  switch (condition) {
    case Condition::runs:
      return "runs";
    case Condition::stopping:
      return "stopping";
    case Condition::stopped:
      return "stopped";
    case Condition::killed:
      return "killed";
    case Condition::frozen:
      return "frozen";
    case Condition::cut_off:
      return "cut off";
    case Condition::died:
      return "DIED";
  }
  base::stop_process("a condition is one of its enumerators");
}

std::expected<std::unique_ptr<Nodes>, std::string> Nodes::open(NodesOptions options) {
  std::unique_ptr<Nodes> nodes(new Nodes(std::move(options)));
  auto network = nodes->options_.namespaces ? as_network(Namespaces::open(kMostNodes))
                                            : as_network(PeerProxies::open(loopback_nodes()));
  if (!network) {
    return std::unexpected(network.error());
  }
  nodes->network_ = *std::move(network);
  while (nodes->size() < nodes->options_.nodes) {
    nodes->make_room();
  }
  return nodes;
}

// The web app gets the next free port from 8080 on, so that its URL usually stays the same between runs.
void Nodes::make_room() {
  NodeAddresses addresses = network_->addresses(size() + 1);
  if (addresses.http.port == 0) {
    int port = nodes_.empty() ? kFirstHttpPort : nodes_.back().addresses.http.port + 1;
    while (!is_free(port)) {
      ++port;
    }
    addresses.http = on_loopback(port);
  }
  nodes_.push_back({.addresses = std::move(addresses), .child = {}});
}

std::string Nodes::in_words() const {
  constexpr std::array kWords = {"five", "six", "seven"};
  return kWords.at(static_cast<std::size_t>(size() - kFounders));
}

Nodes::~Nodes() { nodes_.clear(); }

std::string Nodes::page(int node) const {
  return fmt::format("http://{}/", base::to_string(addresses(node).http));
}

Condition Nodes::condition(int node) const { return at(node).condition; }

int Nodes::count(Condition condition) const {
  return static_cast<int>(std::ranges::count(nodes_, condition, &Node::condition));
}

std::filesystem::path Nodes::data_folder(int node) const {
  return options_.folder / fmt::format("node-{}", node);
}

std::filesystem::path Nodes::log_file(int node) const {
  return options_.folder / fmt::format("node-{}.log", node);
}

// Returns the command line of a node. The initial nodes list each other in --cluster, with the addresses of
// this run. A node that is added later lists the initial nodes in --join, so any running one can admit it.
std::vector<std::string> Nodes::command(int node) const {
  const bool is_added = node > options_.nodes;
  std::vector<std::string> others;
  for (int id = 1; id <= options_.nodes; ++id) {
    others.push_back((is_added ? "" : fmt::format("{}=", id)) + base::to_string(addresses(id).listed));
  }
  const NodeAddresses& own = addresses(node);
  std::vector<std::string> words = network_->wrapper(node);
  for (const std::string& word :
       {options_.program.string(), std::string("--id"), std::to_string(node), std::string("--data"),
        data_folder(node).string(), std::string("--client"), base::to_string(own.client),
        std::string("--peer"), base::to_string(own.peer), std::string("--http"), base::to_string(own.http),
        std::string(is_added ? "--join" : "--cluster"), fmt::format("{}", fmt::join(others, ","))}) {
    words.push_back(word);
  }
  std::ranges::copy(network_->flags(node), std::back_inserter(words));
  return words;
}

std::expected<void, std::string> Nodes::start(int node) {
  auto child = Child::start(command(node), log_file(node));
  if (!child) {
    return std::unexpected(child.error());
  }
  network_->started(node, child->id());
  at(node).child = *std::move(child);
  at(node).condition = Condition::runs;
  return {};
}

std::expected<void, std::string> Nodes::start_all() {
  for (int node = 1; node <= size(); ++node) {
    if (auto done = bring_back(node); !done) {
      return done;
    }
  }
  return {};
}

void Nodes::kill(int node) {
  Node& it = at(node);
  if (!it.child) {
    return;
  }
  if (it.condition == Condition::cut_off) {
    network_->heal(node);
  }
  it.child->send(SIGKILL);
  it.child->wait();
  it.child.reset();
  it.condition = Condition::killed;
}

void Nodes::freeze(int node) {
  if (is_up(node)) {
    at(node).child->freeze();
    at(node).condition = Condition::frozen;
  }
}

void Nodes::cut_off(int node) {
  if (is_up(node)) {
    network_->cut(node);
    at(node).condition = Condition::cut_off;
  }
}

std::expected<void, std::string> Nodes::bring_back(int node) {
  Node& it = at(node);
  switch (it.condition) {
    case Condition::runs:
    case Condition::stopping:
      return {};
    case Condition::frozen:
      it.child->send(SIGCONT);
      break;
    case Condition::cut_off:
      network_->heal(node);
      break;
    default:
      return start(node);
  }
  it.condition = Condition::runs;
  return {};
}

std::expected<void, std::string> Nodes::wipe(int node) {
  kill(node);
  std::error_code error;
  std::filesystem::remove_all(data_folder(node), error);
  if (error) {
    return std::unexpected(fmt::format("cannot delete {}: {}", data_folder(node).string(), error.message()));
  }
  return start(node);
}

std::expected<int, std::string> Nodes::add() {
  if (size() == kMostNodes) {
    return std::unexpected("seven nodes are the most that this demo has");
  }
  make_room();
  if (auto started = start(size()); !started) {
    nodes_.pop_back();
    return std::unexpected(started.error());
  }
  return size();
}

void Nodes::ask_all_to_stop() {
  for (int node = 1; node <= size(); ++node) {
    Node& it = at(node);
    if (it.child) {
      [[maybe_unused]] const auto healed = bring_back(node);
      it.child->send(SIGTERM);
      it.condition = Condition::stopping;
    }
  }
}

void Nodes::kill_all() {
  for (int node = 1; node <= size(); ++node) {
    kill(node);
  }
}

bool Nodes::any_runs() const {
  return std::ranges::any_of(nodes_, [](const Node& node) { return node.child.has_value(); });
}

std::string Nodes::last_log_line(int node) const {
  std::ifstream file(log_file(node));
  std::string line;
  std::string last;
  while (std::getline(file, line)) {
    last = line.empty() ? last : line;
  }
  return last;
}

std::vector<std::string> Nodes::look() {
  std::vector<std::string> died;
  for (int node = 1; node <= size(); ++node) {
    Node& it = at(node);
    const auto status = it.child ? it.child->ended() : std::nullopt;
    if (!status) {
      continue;
    }
    it.child.reset();
    if (it.condition == Condition::stopping && WIFEXITED(*status) && WEXITSTATUS(*status) == 0) {
      it.condition = Condition::stopped;
      continue;
    }
    it.condition = Condition::died;
    died.push_back(fmt::format(
        "node {} ended by itself ({} {}): {}", node, WIFSIGNALED(*status) ? "signal" : "exit code",
        WIFSIGNALED(*status) ? WTERMSIG(*status) : WEXITSTATUS(*status), last_log_line(node)));
  }
  return died;
}

}  // namespace parley::demo
