// LocalCluster runs real parleyd processes on this machine for a benchmark. Nodes are identified by their
// index, which is the node id minus one. The destructor kills all nodes. Not thread-safe.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "base/net/address.h"
#include "cli/launcher/child_process.h"
#include "cli/launcher/node_command.h"

namespace parley::bench {

class LocalCluster {
 public:
  // Starts the nodes on free loopback ports, each with its own data folder under `folder`.
  [[nodiscard]] static std::expected<LocalCluster, std::string> start(const std::string& program,
                                                                      const std::string& folder,
                                                                      std::size_t nodes);

  [[nodiscard]] std::vector<base::Address> client_addresses() const;
  // Returns the index of the node that announces this client address.
  [[nodiscard]] std::optional<std::size_t> find(const std::string& client_address) const;
  // Sends SIGKILL without waiting. A process with much memory can take a long time to exit.
  void send_kill(std::size_t index);
  void kill_and_wait(std::size_t index);  // Sends SIGKILL and waits until the process has exited.
  void freeze(std::size_t index);         // Sends SIGSTOP without waiting.
  void restart(std::size_t index);
  // Returns the total user and system time of the nodes that are running now.
  [[nodiscard]] std::chrono::milliseconds cpu_time() const;

 private:
  struct Node {
    launcher::NodeSettings settings;
    std::optional<launcher::ChildProcess> process;  // Empty after kill_and_wait().

    [[nodiscard]] std::expected<void, std::string> start();
    void send_signal(int signal) const;
    [[nodiscard]] pid_t pid() const { return process ? process->pid() : -1; }
  };
  LocalCluster() = default;
  std::vector<Node> nodes_;
};

}  // namespace parley::bench
