// Options: what parleyd is told by its flags and its configuration file. Owned by: main, by value. One
// thread.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/ids.h"
#include "base/ip_network.h"
#include "base/web_address.h"
#include "parleyd/settings.h"

namespace parley::parleyd {

struct ListedPeer {
  base::NodeId id;
  base::Address address;
  bool operator==(const ListedPeer&) const = default;
};

struct Options {
  base::NodeId id{1};
  std::string data_folder = "parley-data";
  base::Address client;  // where to listen
  base::Address peer;
  base::Address http;
  base::Address advertise_client;  // what the others and the clients are told
  base::Address advertise_peer;
  base::WebAddress advertise_http;
  std::vector<base::IpNetwork> proxies;
  std::vector<ListedPeer> cluster;  // sorted by id, this node among them; empty: it joins another's
  std::vector<base::Address> join;  // whoever is there takes this node in, if it has no data yet
  std::uint32_t priority = 0;
  std::string tls_folder;        // empty: all is in clear
  std::string certificate_file;  // the organisation's; empty: the node's own is shown
  std::string key_file;
  std::string restore_file;
  std::string config_file;        // empty: none was named
  bool has_cluster_list = false;  // `cluster` was given, and is not the default of this node alone
  bool bootstrap = false;
  bool only_checks = false;
  bool reset = false;
  bool set_aside = false;
  bool recover_alone = false;
  bool force = false;  // of recover_alone
  bool insecure = false;

  [[nodiscard]] bool takes_clear() const { return tls_folder.empty() || insecure; }
};

// `arguments` without the program's name. Reads the configuration file that they name.
[[nodiscard]] std::expected<Options, Leave> parse_options(const std::vector<std::string>& arguments);

// What of this listens where strangers may reach it, for a warning. Empty: nothing.
[[nodiscard]] std::vector<base::Address> exposed_addresses(const Options& options);

// That `--cluster` names the port of this node's clients or browsers, where other nodes are not heard.
// Nothing: it does not.
[[nodiscard]] std::optional<std::string> wrong_port_in_cluster(const Options& options);

// That this node listens for the others on another port than `--cluster` tells them: right only where
// something passes it on. Nothing: it does not.
[[nodiscard]] std::optional<std::string> other_port_than_listed(const Options& options);

// That other machines look for a node of `--cluster` at an address that every machine has for itself.
// `is_own_name`: whether the name of a host leads to this machine alone, as /etc/hosts has it for its own on
// Debian. Nothing: they do not.
[[nodiscard]] std::optional<std::string> unreachable_in_cluster(
    const Options& options, const std::function<bool(const std::string& host)>& is_own_name);

// "node 1 with its data in …", with its addresses.
[[nodiscard]] std::string describe_node(const Options& options);
// "nodes 2, 3": all of the list but this one. Of a node that joins: where it asks.
[[nodiscard]] std::string describe_others(const Options& options);

}  // namespace parley::parleyd
