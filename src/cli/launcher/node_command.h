// Builds the command line of a parleyd process in a local cluster, and names the files of such a cluster.
// Nodes are numbered from 1. Thread-safe.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "base/net/address.h"

namespace parley::launcher {

struct Peer {
  int node = 0;
  base::Address address;  // The address to which other nodes connect.
};

struct NodeSettings {
  std::vector<std::string> wrapper;  // The words to put before the program, such as `ip netns exec NAME`.
  std::filesystem::path program;     // The path of parleyd.
  std::filesystem::path cluster_folder;
  int node = 0;
  base::Address client;  // `client`, `peer` and `http` are the addresses on which the node listens.
  base::Address peer;
  base::Address http;
  // If true, `peers` are passed in --join, as the nodes through which to join a running cluster. Otherwise
  // they are passed in --cluster, as the initial members, and must include the node itself.
  bool joins = false;
  std::vector<Peer> peers;
  std::vector<std::string> extra_flags;
};

[[nodiscard]] std::vector<std::string> node_command(const NodeSettings& settings);

// Returns the value for --cluster, in the form "1=host:port,2=host:port".
[[nodiscard]] std::string cluster_list(const std::vector<Peer>& peers);

[[nodiscard]] std::filesystem::path node_data_folder(const std::filesystem::path& cluster_folder, int node);
[[nodiscard]] std::filesystem::path node_log_file(const std::filesystem::path& cluster_folder, int node);

}  // namespace parley::launcher
