#include "cli/launcher/node_command.h"

#include <fmt/format.h>

namespace parley::launcher {
namespace {

std::string join_list(const std::vector<Peer>& peers) {
  std::string list;
  for (const Peer& peer : peers) {
    list += (list.empty() ? "" : ",") + base::to_string(peer.address);
  }
  return list;
}

}  // namespace

std::vector<std::string> node_command(const NodeSettings& settings) {
  std::vector<std::string> words = settings.wrapper;
  words.push_back(settings.program.string());
  const auto add_flag = [&words](const char* flag, const std::string& value) {
    words.emplace_back(flag);
    words.push_back(value);
  };
  add_flag("--id", std::to_string(settings.node));
  add_flag("--data", node_data_folder(settings.cluster_folder, settings.node).string());
  add_flag("--client", base::to_string(settings.client));
  add_flag("--peer", base::to_string(settings.peer));
  add_flag("--http", base::to_string(settings.http));
  if (settings.joins) {
    add_flag("--join", join_list(settings.peers));
  } else {
    add_flag("--cluster", cluster_list(settings.peers));
  }
  words.insert(words.end(), settings.extra_flags.begin(), settings.extra_flags.end());
  return words;
}

std::string cluster_list(const std::vector<Peer>& peers) {
  std::string list;
  for (const Peer& peer : peers) {
    list += fmt::format("{}{}={}", list.empty() ? "" : ",", peer.node, base::to_string(peer.address));
  }
  return list;
}

std::filesystem::path node_data_folder(const std::filesystem::path& cluster_folder, int node) {
  return cluster_folder / fmt::format("node-{}", node);
}

std::filesystem::path node_log_file(const std::filesystem::path& cluster_folder, int node) {
  return cluster_folder / fmt::format("node-{}.log", node);
}

}  // namespace parley::launcher
