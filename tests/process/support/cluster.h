// Cluster runs real parleyd processes on this machine and lets a test kill, freeze, restart and wipe them.
//
// Start and stop nodes only on the test's main thread, because a node is killed when the thread that started
// it exits.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "client/client.h"
#include "tests/cli/cli_runner.h"
#include "tests/process/support/process.h"

namespace parley::testing {

struct NodeAddresses {
  base::Address client;
  base::Address peer;
  base::Address http;
};

struct ClusterOptions {
  int nodes = 5;
  // How many nodes bootstrap the cluster. Nodes with higher ids start with --join. Zero means all nodes.
  int initial_nodes = 0;
  bool start_now = true;
  // The addresses that each node listens on. If empty, the nodes use free loopback ports.
  std::vector<NodeAddresses> addresses;
  // Returns the path of the parleyd binary for a node's next start. If empty, this build's parleyd is used.
  std::function<std::string(int node)> program{};
  // Given a node id, `wrapper` returns the words to put before the parleyd command, and `extra_flags` returns
  // the flags to append to that command.
  std::function<std::vector<std::string>(int node)> wrapper;
  std::function<std::vector<std::string>(int node)> extra_flags;
  // The addresses at which peers and clients reach each node. If empty, they are the same as `addresses`.
  std::vector<NodeAddresses> advertised;
};

// A cluster of parleyd processes. Its methods identify a node by its id, which starts at 1.
class Cluster {
 public:
  explicit Cluster(ClusterOptions options);
  explicit Cluster(int nodes) : Cluster(ClusterOptions{.nodes = nodes}) {}
  // Kills all nodes. If the test has failed, first prints the end of each node's log output and lists the
  // files in each data folder.
  ~Cluster();

  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  [[nodiscard]] int size() const { return options_.nodes; }
  [[nodiscard]] std::vector<int> ids() const;
  [[nodiscard]] std::vector<int> all_but(int node) const;

  void start(int node);
  void start_all();  // Starts the initial nodes that are not running, but no node that uses --join.
  // Starts the node with a --cluster list that omits one of the other nodes.
  void start_with_mismatched_cluster_list(int node);
  // Starts a joining node with a --join address on which nothing listens. The node can then become a member
  // only through `parley cluster add`.
  void start_with_unreachable_join_address(int node);
  // Sends `signal` (SIGKILL or SIGTERM) and waits for the node to exit. After SIGTERM, the test fails unless
  // the node exits with code 0 within 30 s.
  void stop(int node, int signal);
  void stop(const std::vector<int>& nodes, int signal);  // Signals all nodes before waiting for any.
  void stop_all(int signal);
  void freeze(int node);  // Sends SIGSTOP.
  void thaw(int node);    // Sends SIGCONT.
  void wipe(int node);    // Deletes the node's data folder. The node must not be running.
  [[nodiscard]] bool is_running(int node);

  [[nodiscard]] base::Address client_address(int node) const;
  [[nodiscard]] base::Address http_address(int node) const;
  [[nodiscard]] base::Address peer_address(int node) const;
  // Returns the client, peer and HTTP addresses that the node listens on, in that order.
  [[nodiscard]] std::vector<base::Address> listen_addresses(int node) const;
  [[nodiscard]] std::string servers() const;  // The --servers value for all nodes.
  [[nodiscard]] std::string servers(const std::vector<int>& nodes) const;
  // Returns the --cluster value for `nodes`, in the form "1=host:port,2=host:port".
  [[nodiscard]] std::string cluster_list(const std::vector<int>& nodes) const;
  [[nodiscard]] std::filesystem::path folder() const { return folder_.path(); }
  [[nodiscard]] std::filesystem::path data_folder(int node) const;
  [[nodiscard]] std::filesystem::path log_file(int node) const;
  [[nodiscard]] std::string log(int node) const;
  // Assigns new ports to every node. No node may be running.
  void change_all_addresses();
  // Gives a stopped node a new peer port.
  void change_peer_address(int node);

  // client() creates a client that uses only `nodes`, or all nodes if the list is empty. The client has no
  // session token yet. client_options() returns the options for such a client.
  [[nodiscard]] client::ClientOptions client_options(const std::vector<int>& nodes = {}) const;
  [[nodiscard]] std::unique_ptr<client::Client> client(const std::vector<int>& nodes = {}) const;

  // Returns the node's GetStatus response, or nullopt if the call fails. The first call registers the account
  // "observer", which becomes the admin if the chat has no account yet. The wait functions below call
  // status(), so they register that account too.
  [[nodiscard]] std::optional<v1::GetStatusResponse> status(int node);
  // Waits until all running nodes report the same leader and accept writes, and returns the leader's id.
  // Aborts the test program if the wait exceeds two minutes. A frozen node counts as running, so use
  // wait_for_leader_among() to leave it out.
  int wait_for_leader();
  // Like wait_for_leader(), but considers only `nodes`. The other nodes may be partitioned away.
  int wait_for_leader_among(const std::vector<int>& nodes);
  // Like wait_for_leader(), for use after all nodes were wiped. Discards the session token of the account
  // "observer" (see status()), because that token belongs to the old cluster.
  int wait_for_new_cluster();
  // Waits until no election is in progress, and returns the leader's term.
  [[nodiscard]] std::uint64_t leader_term();
  // Waits until these nodes have applied at least `position`.
  void wait_until_applied(const std::vector<int>& nodes, std::uint64_t position);
  // Returns the lowest id of a running node other than `leader`. A frozen node counts as running.
  [[nodiscard]] int any_follower(int leader);

 private:
  void wait_for_exit(int node, int signal);
  [[nodiscard]] std::vector<int> initial_node_ids() const;
  [[nodiscard]] std::vector<std::string> command(int node, const std::vector<int>& members) const;
  [[nodiscard]] const NodeAddresses& advertised(int node) const;
  [[nodiscard]] bool log_in_observer();
  void print_diagnostics();

  ClusterOptions options_;
  TempFolder folder_;
  std::vector<std::unique_ptr<Process>> processes_;  // Indexed by node id - 1.
  std::string observer_token_;                       // For the account that status() uses.
};

}  // namespace parley::testing
