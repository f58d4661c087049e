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

#include "cli/demo/child_process.h"
#include "cli/demo/peer_network.h"

namespace parley::demo {

inline constexpr int kFounders = 5;
inline constexpr int kMostNodes = 7;

enum class Condition : std::uint8_t {
  runs,
  stopping,  // The node has received SIGTERM, together with all other nodes.
  stopped,   // The node has exited cleanly, or has not been started yet.
  killed,
  frozen,
  cut_off,
  died,  // The node exited unexpectedly, which indicates a bug.
};
[[nodiscard]] std::string to_string(Condition condition);

struct NodesOptions {
  std::filesystem::path program;  // The path of parleyd.
  std::filesystem::path folder;   // Holds each node's data folder (node-1, …) and log file.
  int nodes = kFounders;          // Higher than the default if an earlier run in this folder added nodes.
  bool namespaces = false;
};

class Nodes {
 public:
  // Sets up the network, but starts no node.
  [[nodiscard]] static std::expected<std::unique_ptr<Nodes>, std::string> open(NodesOptions options);
  ~Nodes();  // Kills the nodes that are still running.
  Nodes(const Nodes&) = delete;
  Nodes& operator=(const Nodes&) = delete;

  [[nodiscard]] int size() const { return static_cast<int>(nodes_.size()); }
  [[nodiscard]] std::string in_words() const;  // The number of nodes as a word, such as "five".
  [[nodiscard]] const NodeAddresses& addresses(int node) const { return at(node).addresses; }
  [[nodiscard]] std::string page(int node) const;
  [[nodiscard]] Condition condition(int node) const;
  [[nodiscard]] bool is_up(int node) const { return condition(node) == Condition::runs; }
  [[nodiscard]] int count(Condition condition) const;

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
  void ask_all_to_stop();  // Thaws and reconnects all processes, and sends them SIGTERM.
  void kill_all();
  [[nodiscard]] bool any_runs() const;

  // Reaps the processes that have exited. Returns a description of each unexpected exit, with the node's last
  // log line.
  [[nodiscard]] std::vector<std::string> look();

 private:
  struct Node {
    NodeAddresses addresses;
    std::optional<Child> child;
    Condition condition = Condition::stopped;
  };
  explicit Nodes(NodesOptions options) : options_(std::move(options)) {}
  void make_room();  // Appends a Node with its addresses, without starting it.
  [[nodiscard]] std::expected<void, std::string> start(int node);
  [[nodiscard]] std::vector<std::string> command(int node) const;
  [[nodiscard]] std::filesystem::path data_folder(int node) const;
  [[nodiscard]] std::filesystem::path log_file(int node) const;
  [[nodiscard]] std::string last_log_line(int node) const;
  [[nodiscard]] Node& at(int node) { return nodes_.at(static_cast<std::size_t>(node - 1)); }
  [[nodiscard]] const Node& at(int node) const { return nodes_.at(static_cast<std::size_t>(node - 1)); }

  const NodesOptions options_;
  std::unique_ptr<PeerNetwork> network_;
  std::vector<Node> nodes_;  // Indexed by node number - 1. Destroyed before network_.
};

}  // namespace parley::demo
