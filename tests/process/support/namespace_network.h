// The class Network emulates several machines on one switch. Each machine is a network namespace with its own
// IP address. The last machine is behind a NAT gateway that forwards the client and peer ports to it. The
// test process is one more host on the switch.
//
// Requires root, and aborts the test without it. The class adds an interface to the test process's network
// namespace, which would disturb other tests in that namespace. A suite that uses the class must therefore
// have the CMake option OWN_NETWORK, which runs the suite in a new namespace (see cmake/Parley.cmake).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/faulty_proxy.h"

namespace parley::testing {

class Network {
 public:
  explicit Network(int machines);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // Returns the options for a cluster that runs one node on each machine.
  [[nodiscard]] ClusterOptions cluster_options() const;
  // Returns the command prefix that runs a program on `machine`.
  [[nodiscard]] std::vector<std::string> command_prefix(int machine) const;
  // Returns the addresses that the machine's node listens on, as seen from the machine itself.
  [[nodiscard]] NodeAddresses local_addresses(int machine) const;

  void cut(int machine);  // Takes down the machine's link to the switch.
  void heal(int machine);
  // Drops only the machine's peer traffic. Clients can still reach its node.
  void cut_from_peers(int machine);
  void heal_from_peers(int machine);

 private:
  [[nodiscard]] std::string name(const std::string& suffix) const;
  [[nodiscard]] std::string netns_name(int machine) const;
  void change_peer_filter(int machine, const std::string& action);
  // Returns the IP address at which other hosts reach the machine: its own, or its gateway's.
  [[nodiscard]] std::string outer_ip(int machine) const;
  [[nodiscard]] bool is_behind_gateway(int machine) const { return machine == machines_; }
  void add_namespace(const std::string& name);
  void connect_to_switch(const std::string& netns_name, const std::string& port, const std::string& ip);
  void add_gateway();

  const int machines_;
  // The common prefix of the names of the namespaces and of the test's network interface.
  const std::string prefix_;
  const std::string subnet_;  // The switch's subnet, such as "10.101.4.".
  // The subnet of the last machine, which is behind a gateway instead of being connected to the switch.
  const std::string inner_subnet_;
  std::vector<std::string> namespaces_;
  std::vector<std::unique_ptr<FaultyProxy>> forwarders_;
};

}  // namespace parley::testing
