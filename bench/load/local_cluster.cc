#include "bench/load/local_cluster.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include "base/ensure.h"
#include "cli/launcher/free_ports.h"

namespace parley::bench {
namespace {

// No test uses this range of ports, so a benchmark can run beside the tests.
constexpr launcher::PortRange kPorts{
    .name = "bench", .first_port = 30'000, .ports_per_block = 100, .blocks = 27};

// Returns `count` loopback addresses with free ports, or fewer if there are not enough.
std::vector<base::Address> free_addresses(std::size_t count) {
  std::vector<base::Address> addresses;
  const auto first = launcher::reserve_port_block(kPorts);
  for (unsigned i = 0; first && i < kPorts.ports_per_block && addresses.size() < count; ++i) {
    const auto port = static_cast<std::uint16_t>(*first + i);
    if (launcher::is_port_free(port)) {
      addresses.push_back({.host = "127.0.0.1", .port = port});
    }
  }
  return addresses;
}

}  // namespace

std::expected<LocalCluster, std::string> LocalCluster::start(const std::string& program,
                                                             const std::string& folder, std::size_t nodes) {
  if (!std::filesystem::exists(program)) {
    return std::unexpected(
        fmt::format("cannot find the program {}; build it, or pass its path with --parleyd", program));
  }
  const std::vector<base::Address> addresses = free_addresses(nodes * 3);
  if (addresses.size() != nodes * 3) {
    return std::unexpected("not enough free ports");
  }
  std::vector<launcher::Peer> peers;
  for (std::size_t i = 0; i < nodes; ++i) {
    peers.push_back({.node = static_cast<int>(i + 1), .address = addresses[3 * i + 1]});
  }
  std::filesystem::create_directories(folder);
  LocalCluster cluster;
  for (std::size_t i = 0; i < nodes; ++i) {
    // The path is made absolute, because a bare name would be searched for in PATH.
    Node node{.settings = {.program = std::filesystem::absolute(program),
                           .cluster_folder = folder,
                           .node = peers[i].node,
                           .client = addresses[3 * i],
                           .peer = peers[i].address,
                           .http = addresses[3 * i + 2],
                           .peers = peers}};
    if (const auto started = node.start(); !started) {
      return std::unexpected(started.error());
    }
    cluster.nodes_.push_back(std::move(node));
  }
  return cluster;
}

std::expected<void, std::string> LocalCluster::Node::start() {
  auto child = launcher::ChildProcess::start(launcher::node_command(settings),
                                             launcher::node_log_file(settings.cluster_folder, settings.node),
                                             launcher::ProcessGroup::inherited);
  if (!child) {
    return std::unexpected(child.error());
  }
  process = *std::move(child);
  return {};
}

void LocalCluster::Node::send_signal(int signal) const {
  if (process) {
    process->send_signal(signal);
  }
}

std::vector<base::Address> LocalCluster::client_addresses() const {
  std::vector<base::Address> addresses;
  for (const Node& node : nodes_) {
    addresses.push_back(node.settings.client);
  }
  return addresses;
}

std::optional<std::size_t> LocalCluster::find(const std::string& client_address) const {
  const std::vector<base::Address> addresses = client_addresses();
  const auto found = std::ranges::find(addresses, client_address,
                                       [](const base::Address& address) { return base::to_string(address); });
  return found == addresses.end() ? std::nullopt
                                  : std::optional(static_cast<std::size_t>(found - addresses.begin()));
}

void LocalCluster::send_kill(std::size_t index) { nodes_.at(index).send_signal(SIGKILL); }

void LocalCluster::freeze(std::size_t index) { nodes_.at(index).send_signal(SIGSTOP); }

void LocalCluster::kill_and_wait(std::size_t index) { nodes_.at(index).process.reset(); }

void LocalCluster::restart(std::size_t index) {
  if (const auto started = nodes_.at(index).start(); !started) {
    base::stop_process(started.error());
  }
}

std::chrono::milliseconds LocalCluster::cpu_time() const {
  long ticks = 0;
  for (const Node& node : nodes_) {
    std::ifstream file(fmt::format("/proc/{}/stat", node.pid()));
    std::stringstream text;
    text << file.rdbuf();
    // utime and stime are the 12th and 13th fields after the process name, which ends at the last ')'.
    const std::string all = text.str();
    std::istringstream words(all.substr(all.rfind(')') + 1));
    std::string word;
    for (int i = 1; i <= 13 && words >> word; ++i) {
      if (i >= 12) {
        ticks += std::stol(word);
      }
    }
  }
  return std::chrono::milliseconds(ticks * 1000 / ::sysconf(_SC_CLK_TCK));
}

}  // namespace parley::bench
