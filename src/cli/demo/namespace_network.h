// NamespaceNetwork puts each node into its own network namespace with its own IP address, as if the nodes ran
// on separate machines. It cuts a node off by taking its network interface down, so clients cannot reach the
// node either. Requires root and iproute2.
//
// Used only on the main thread.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/demo/peer_network.h"

namespace parley::demo {

class NamespaceNetwork final : public PeerNetwork {
 public:
  [[nodiscard]] static std::expected<std::unique_ptr<NamespaceNetwork>, std::string> open(int nodes);
  ~NamespaceNetwork() override;  // Deletes the namespaces.
  NamespaceNetwork(const NamespaceNetwork&) = delete;
  NamespaceNetwork& operator=(const NamespaceNetwork&) = delete;

  [[nodiscard]] const NodeAddresses& addresses(int node) const override;
  [[nodiscard]] std::vector<std::string> command_prefix(int node) const override;
  [[nodiscard]] std::vector<std::string> extra_flags(int) const override { return {"--insecure"}; }
  void on_node_started(int, pid_t) override {}
  void cut(int node) override { set_link(node, "down"); }
  void heal(int node) override { set_link(node, "up"); }

 private:
  NamespaceNetwork(std::string prefix, std::string subnet)
      : prefix_(std::move(prefix)), subnet_(std::move(subnet)) {}
  [[nodiscard]] std::expected<void, std::string> build(int nodes);
  [[nodiscard]] std::expected<void, std::string> add_namespace(const std::string& name);
  [[nodiscard]] std::string name(const std::string& suffix) const { return prefix_ + suffix; }
  void set_link(int node, const std::string& state) const;

  const std::string prefix_;  // The prefix of the namespaces' names and of the host's interface.
  const std::string subnet_;  // The first three bytes of all addresses, as "10.x.y.".
  std::vector<std::string> created_namespaces_;
  std::vector<NodeAddresses> nodes_;
};

}  // namespace parley::demo
