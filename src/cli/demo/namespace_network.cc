#include "cli/demo/namespace_network.h"

#include <fmt/format.h>
#include <unistd.h>

#include "cli/launcher/process_control.h"

namespace parley::demo {
namespace {

constexpr std::uint16_t kClientPort = 7700;
constexpr std::uint16_t kPeerPort = 7701;
constexpr std::uint16_t kHttpPort = 8080;

std::expected<void, std::string> run_ip(const std::string& arguments) {
  std::vector<std::string> words = {"ip"};
  std::size_t begin = 0;
  while (begin < arguments.size()) {
    const std::size_t end = std::min(arguments.find(' ', begin), arguments.size());
    words.push_back(arguments.substr(begin, end - begin));
    begin = end + 1;
  }
  return launcher::run_command(words);
}

// Runs the `ip` commands in order, and stops at the first failure.
std::expected<void, std::string> run_ip_commands(const std::vector<std::string>& commands) {
  for (const std::string& command : commands) {
    if (auto done = run_ip(command); !done) {
      return done;
    }
  }
  return {};
}

}  // namespace

std::expected<std::unique_ptr<NamespaceNetwork>, std::string> NamespaceNetwork::open(int nodes) {
  if (::geteuid() != 0) {
    return std::unexpected(
        "--namespaces requires root; without this option, the nodes use the loopback interface");
  }
  // Derive names and addresses from the process id, so that two demos are unlikely to collide.
  const auto number = static_cast<unsigned>(::getpid()) % 12'000;
  std::unique_ptr<NamespaceNetwork> network(new NamespaceNetwork(
      fmt::format("pld{}", number), fmt::format("10.{}.{}.", 100 + number / 100, (number % 100) * 2)));
  if (auto built = network->build(nodes); !built) {
    return std::unexpected(built.error());
  }
  return network;
}

NamespaceNetwork::~NamespaceNetwork() {
  for (const std::string& namespace_name : created_namespaces_) {
    [[maybe_unused]] const auto done = run_ip("netns del " + namespace_name);
  }
}

std::expected<void, std::string> NamespaceNetwork::add_namespace(const std::string& name) {
  auto done = run_ip("netns add " + name);
  if (done) {
    created_namespaces_.push_back(name);
    done = run_ip(fmt::format("-n {} link set lo up", name));
  }
  return done;
}

// Creates a bridge in a separate namespace, and connects each node's namespace and the host to it.
std::expected<void, std::string> NamespaceNetwork::build(int nodes) {
  const std::string bridge = name("s");
  if (auto done = add_namespace(bridge); !done) {
    return done;
  }
  if (auto done = run_ip_commands({fmt::format("-n {} link add br0 type bridge", bridge),
                                   fmt::format("-n {} link set br0 up", bridge)});
      !done) {
    return done;
  }
  for (int node = 1; node <= nodes; ++node) {
    const std::string namespace_name = name(std::to_string(node));
    const std::string address = subnet_ + std::to_string(node);
    if (auto done = add_namespace(namespace_name); !done) {
      return done;
    }
    if (auto done = run_ip_commands({fmt::format("-n {} link add eth0 type veth peer name p{} netns {}",
                                                 namespace_name, node, bridge),
                                     fmt::format("-n {} addr add {}/24 dev eth0", namespace_name, address),
                                     fmt::format("-n {} link set eth0 up", namespace_name),
                                     fmt::format("-n {} link set p{} master br0 up", bridge, node)});
        !done) {
      return done;
    }
    nodes_.push_back({.client = {address, kClientPort},
                      .http = {address, kHttpPort},
                      .peer = {address, kPeerPort},
                      .advertised_peer = {address, kPeerPort}});
  }
  const std::string host_interface = name("t");
  return run_ip_commands(
      {fmt::format("link add {} type veth peer name phost netns {}", host_interface, bridge),
       fmt::format("addr add {}254/24 dev {}", subnet_, host_interface),
       fmt::format("link set {} up", host_interface),
       fmt::format("-n {} link set phost master br0 up", bridge)});
}

const NodeAddresses& NamespaceNetwork::addresses(int node) const {
  return nodes_.at(static_cast<std::size_t>(node - 1));
}

std::vector<std::string> NamespaceNetwork::command_prefix(int node) const {
  return {"ip", "netns", "exec", name(std::to_string(node))};
}

void NamespaceNetwork::set_link(int node, const std::string& state) const {
  [[maybe_unused]] const auto done = run_ip(fmt::format("-n {} link set p{} {}", name("s"), node, state));
}

}  // namespace parley::demo
