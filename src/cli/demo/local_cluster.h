// LocalCluster manages the demo's parleyd processes: it starts, kills, freezes, cuts off, wipes and adds
// nodes. Nodes are numbered from 1.
//
// Used only on the main thread, because a child process is killed when the thread that started it exits.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/peer_network.h"
#include "cli/launcher/child_process.h"

namespace parley::demo {

inline constexpr int kInitialNodes = 5;
inline constexpr int kMaxNodes = 7;

enum class ProcessState : std::uint8_t {
  running,
  stopping,  // The node has received SIGTERM, together with all other running nodes.
  stopped,   // The node has exited cleanly, or has not been started yet.
  killed,
  frozen,
  cut_off,
  crashed,  // The node exited unexpectedly.
};
[[nodiscard]] std::string to_string(ProcessState state);

struct LocalClusterOptions {
  std::filesystem::path program;  // The path of parleyd.
  std::filesystem::path folder;   // Holds each node's data folder (node-1, …) and log file.
  int nodes = kInitialNodes;      // Higher than the default if an earlier run in this folder added nodes.
  bool namespaces = false;
};

class LocalCluster {
 public:
  // Sets up the network, but starts no node.
  [[nodiscard]] static std::expected<std::unique_ptr<LocalCluster>, std::string> open(
      LocalClusterOptions options);
  ~LocalCluster();  // Kills the nodes that are still running.
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  [[nodiscard]] int size() const { return static_cast<int>(nodes_.size()); }
  [[nodiscard]] std::string size_in_words() const;  // The number of nodes as a word, such as "five".
  [[nodiscard]] const NodeAddresses& addresses(int node) const { return at(node).addresses; }
  [[nodiscard]] std::string web_app_url(int node) const;
  [[nodiscard]] ProcessState state_of(int node) const;
  [[nodiscard]] bool is_up(int node) const { return state_of(node) == ProcessState::running; }
  [[nodiscard]] int count(ProcessState state) const;

  // Calls bring_back() for every node.
  [[nodiscard]] std::expected<void, std::string> start_all();
  void kill(int node);     // Sends SIGKILL.
  void freeze(int node);   // Sends SIGSTOP.
  void cut_off(int node);  // Blocks the traffic between the node and its peers.
  // Starts, thaws or reconnects the node, whichever it needs. Does nothing if the node is running or
  // stopping.
  [[nodiscard]] std::expected<void, std::string> bring_back(int node);
  // Kills the node, deletes its data folder and restarts it with the same command line.
  [[nodiscard]] std::expected<void, std::string> wipe(int node);
  // Starts one more node, which joins the cluster. Returns its number.
  [[nodiscard]] std::expected<int, std::string> add();
  void request_stop_all();  // Thaws and reconnects all processes, and sends them SIGTERM.
  void kill_all();
  [[nodiscard]] bool has_running_process() const;

  // Reaps the processes that have exited. Returns a description of each unexpected exit, with the node's last
  // log line.
  [[nodiscard]] std::vector<std::string> reap_exited();

 private:
  struct Node {
    NodeAddresses addresses;
    std::optional<launcher::ChildProcess> child;
    ProcessState state = ProcessState::stopped;
  };
  explicit LocalCluster(LocalClusterOptions options) : options_(std::move(options)) {}
  void allocate_node();  // Appends a Node with its addresses, without starting it.
  [[nodiscard]] std::expected<void, std::string> start(int node);
  [[nodiscard]] std::vector<std::string> command(int node) const;
  [[nodiscard]] std::filesystem::path data_folder(int node) const;
  [[nodiscard]] std::filesystem::path log_file(int node) const;
  [[nodiscard]] std::string last_log_line(int node) const;
  [[nodiscard]] Node& at(int node) { return nodes_.at(static_cast<std::size_t>(node - 1)); }
  [[nodiscard]] const Node& at(int node) const { return nodes_.at(static_cast<std::size_t>(node - 1)); }

  const LocalClusterOptions options_;
  std::unique_ptr<PeerNetwork> network_;
  std::vector<Node> nodes_;  // Indexed by node number - 1. Destroyed before network_.
};

}  // namespace parley::demo
