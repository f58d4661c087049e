#include "parleyd/options.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/cluster_size_limit.h"
#include "base/net/listen_address.h"
#include "base/node_id_limit.h"
#include "base/text/parse_decimal.h"
#include "base/text/trim_and_split.h"
#include "parleyd/operations_options.h"
#include "parleyd/setting_values.h"

namespace parley::parleyd {
namespace {

constexpr std::uint32_t kMaxPriority = 1'000;

// Always parses in base 10, so "010" is ten and "0x10" is invalid.
std::optional<std::uint32_t> parse_number(std::string_view text, std::uint32_t max) {
  text = base::trimmed(text);
  if (text.starts_with('+')) {
    text.remove_prefix(1);
  }
  const auto number = base::parse_decimal<std::uint32_t>(text);
  if (!number || *number > max) {
    return std::nullopt;
  }
  return number;
}

std::optional<base::NodeId> parse_node_id(std::string_view text) {
  const auto number = parse_number(text, base::kMaxNodeId);
  return number && *number != 0 ? std::optional(base::NodeId(*number)) : std::nullopt;
}

Parsed<ListedPeer> parse_listed_peer(std::string_view item) {
  const auto equals = std::min(item.find('='), item.size());
  const auto id = parse_node_id(item.substr(0, equals));
  if (equals == item.size() || !id) {
    return std::unexpected("\"" + std::string(item) +
                           "\" is not in the form ID=HOST:PORT, such as 1=192.0.2.7:7701");
  }
  auto address = base::parse_address(base::trimmed(item.substr(equals + 1)));
  if (!address) {
    return std::unexpected(std::move(address).error());
  }
  return ListedPeer{*id, *std::move(address)};
}

std::string format_node_ids(const std::vector<ListedPeer>& peers) {
  std::string names = peers.size() == 1 ? "node" : "nodes";
  for (const ListedPeer& peer : peers) {
    names += (&peer == &peers.front() ? " " : ", ") + std::to_string(peer.id.value());
  }
  return names;
}

Parsed<void> check_list(const std::vector<ListedPeer>& peers) {
  if (const auto duplicate = std::ranges::adjacent_find(peers, {}, &ListedPeer::id);
      duplicate != peers.end()) {
    return std::unexpected("node " + std::to_string(duplicate->id.value()) + " is listed twice");
  }
  for (auto peer = peers.begin(); peer != peers.end(); ++peer) {
    if (base::is_wildcard_address(peer->address)) {
      return std::unexpected(base::to_string(peer->address) +
                             " is a wildcard address, which other nodes cannot use to reach node " +
                             std::to_string(peer->id.value()));
    }
    const auto same = std::ranges::find(peer + 1, peers.end(), peer->address, &ListedPeer::address);
    if (same != peers.end()) {
      return std::unexpected("nodes " + std::to_string(peer->id.value()) + " and " +
                             std::to_string(same->id.value()) + " have the same address, " +
                             base::to_string(peer->address));
    }
  }
  if (peers.size() > base::kMaxClusterNodes) {
    return std::unexpected("a cluster can have at most " + std::to_string(base::kMaxClusterNodes) +
                           " nodes, not " + std::to_string(peers.size()));
  }
  return {};
}

Parsed<std::vector<ListedPeer>> parse_cluster(std::string_view text) {
  if (text.contains(';')) {
    return std::unexpected("separate the nodes with commas, not semicolons");
  }
  std::vector<ListedPeer> peers;
  for (const std::string_view item : base::split_list(text)) {
    auto peer = parse_listed_peer(item);
    if (!peer) {
      return std::unexpected(std::move(peer).error());
    }
    peers.push_back(*std::move(peer));
  }
  if (peers.empty()) {
    return std::unexpected("the list is empty; use the form 1=HOST:PORT,2=HOST:PORT,...");
  }
  std::ranges::sort(peers, {}, &ListedPeer::id);
  if (auto checked = check_list(peers); !checked) {
    return std::unexpected(std::move(checked).error());
  }
  return peers;
}

bool is_same_endpoint(const base::Address& one, const base::Address& other) {
  const auto host = [](const base::Address& address) {
    return address.host == "localhost" ? std::string_view("127.0.0.1") : std::string_view(address.host);
  };
  return one.port == other.port && host(one) == host(other);
}

Parsed<void> check_listen_conflicts(const Settings& settings, const Options& options) {
  const std::pair<std::string_view, const base::Address&> listens[] = {
      {"client", options.client}, {"peer", options.peer}, {"http", options.http}};
  for (const auto& [key, address] : listens) {
    for (const auto& [other_key, other] : listens) {
      // If the operator set only one of the two conflicting settings, report the error for that one.
      const bool is_first =
          settings.contains(key) == settings.contains(other_key) ? key < other_key : settings.contains(key);
      if (key != other_key && is_first && is_same_endpoint(address, other) && address.port != 0) {
        const std::string location = find_setting(settings, other_key).location;
        return setting_error(find_setting(settings, key),
                             base::to_string(address) + " is also used by " + location);
      }
    }
  }
  return {};
}

Parsed<void> fill_cluster(const Settings& settings, Options& options) {
  const Setting list = find_setting(settings, "cluster");
  if (list.text.empty()) {
    return {};
  }
  auto cluster = parse_cluster(list.text);
  if (!cluster) {
    return setting_error(list, cluster.error());
  }
  options.cluster = *std::move(cluster);
  if (std::ranges::find(options.cluster, options.id, &ListedPeer::id) == options.cluster.end()) {
    return setting_error(list, "the list contains " + format_node_ids(options.cluster) +
                                   ", but not this node (node " + std::to_string(options.id.value()) +
                                   "); check --id");
  }
  return {};
}

Parsed<std::vector<base::Address>> parse_join(std::string_view text) {
  std::vector<base::Address> addresses;
  for (const std::string_view item : base::split_list(text)) {
    if (item.contains('=')) {
      return std::unexpected("\"" + std::string(item) + "\" is not in the form HOST:PORT; omit the node id");
    }
    auto address = base::parse_address(item);
    if (!address) {
      return std::unexpected(std::move(address).error());
    }
    if (base::is_wildcard_address(*address)) {
      return std::unexpected(std::string(item) + " is a wildcard address; use the address of a running node");
    }
    if (std::ranges::find(addresses, *address) == addresses.end()) {
      addresses.push_back(*std::move(address));
    }
  }
  if (addresses.empty()) {
    return std::unexpected("the list is empty; use the form HOST:PORT");
  }
  if (addresses.size() > base::kMaxClusterNodes) {
    return std::unexpected("a cluster can have at most " + std::to_string(base::kMaxClusterNodes) +
                           " nodes, not " + std::to_string(addresses.size()));
  }
  return addresses;
}

Parsed<void> fill_join(const Settings& settings, Options& options) {
  const Setting join = find_setting(settings, "join");
  if (join.text.empty()) {
    return {};
  }
  auto addresses = parse_join(join.text);
  if (!addresses) {
    return setting_error(join, addresses.error());
  }
  options.join = *std::move(addresses);
  if (settings.contains("cluster")) {
    return setting_error(join, "cannot be combined with " + find_setting(settings, "cluster").location +
                                   ", which bootstraps a new cluster; to join a running cluster, remove that "
                                   "setting and set `peer` to this node's address");
  }
  if (!settings.contains("id")) {
    return setting_error(join,
                         settings.contains("restore")
                             ? "a restored node starts a new cluster and joins no other; remove this setting"
                             : "requires --id; a node that has data keeps its id, and a new node needs one "
                               "that no other node uses");
  }
  return {};
}

// Checks that no --join address is this node's own, and that this node does not advertise a loopback address
// to a node on another machine, which could not connect back.
Parsed<void> check_join(const Settings& settings, const Options& options) {
  const std::pair<std::string_view, const base::Address&> own[] = {
      {"client", options.client}, {"peer", options.peer}, {"http", options.http}};
  for (const base::Address& address : options.join) {
    for (const auto& [key, listens] : own) {
      if (is_same_endpoint(address, listens)) {
        return setting_error(find_setting(settings, "join"), base::to_string(address) +
                                                                 " is this node's own address (" +
                                                                 find_setting(settings, key).location +
                                                                 "); use another node's --peer address");
      }
    }
    if (!address.is_loopback() && options.advertise_peer.is_loopback()) {
      return setting_error(find_setting(settings, "join"),
                           "the node at " + base::to_string(address) + " cannot reach this node at " +
                               base::to_string(options.advertise_peer) +
                               "; set --peer to an address of this machine that it can reach");
    }
  }
  return {};
}

// Parses the listen addresses and the advertised addresses, and fills in their defaults.
Parsed<void> fill_addresses(const Settings& settings, Options& options) {
  base::Address own_peer{"127.0.0.1", 7701};
  const bool is_listed = !options.cluster.empty();
  if (is_listed) {
    own_peer = std::ranges::find(options.cluster, options.id, &ListedPeer::id)->address;
  }
  const struct {
    std::string_view key;
    base::Address& target;
    const base::Address& fallback;
  } rows[] = {{"client", options.client, own_peer},
              {"peer", options.peer, own_peer},
              {"http", options.http, own_peer},
              {"advertise-client", options.advertise_client, options.client},
              // If --cluster lists this node, advertise the listed address by default, because peers dial
              // that one.
              {"advertise-peer", options.advertise_peer, is_listed ? own_peer : options.peer}};
  for (const auto& row : rows) {
    auto address = address_of(settings, row.key, row.fallback);
    if (!address) {
      return std::unexpected(std::move(address).error());
    }
    row.target = *std::move(address);
  }
  options.advertise_http.host_port = options.http;
  if (const Setting advertise_setting = find_setting(settings, "advertise-http");
      !advertise_setting.text.empty()) {
    auto address = base::parse_web_address(base::trimmed(advertise_setting.text));
    if (!address) {
      return setting_error(advertise_setting, address.error());
    }
    options.advertise_http = *std::move(address);
  }
  if (!options.accepts_plaintext() && !find_setting(settings, "advertise-http").text.contains("://")) {
    options.advertise_http.scheme = base::WebScheme::https;
  }
  if (!is_listed && options.join.empty()) {
    options.cluster = {{options.id, options.advertise_peer}};
  }
  for (const auto& [flag, address] :
       {std::pair("client", &options.advertise_client), std::pair("peer", &options.advertise_peer),
        std::pair("http", &options.advertise_http.host_port)}) {
    if (base::is_wildcard_address(*address)) {
      const std::string advertise_setting = std::string("advertise-") + flag;
      const Setting setting = find_setting(
          settings, settings.contains(advertise_setting) ? std::string_view(advertise_setting) : flag);
      return setting_error(
          setting,
          "other machines cannot connect to " + setting.text + "; set --" + advertise_setting +
              " to an address that they can reach, such as 192.0.2.7:" + std::to_string(address->port));
    }
  }
  return {};
}

// Returns the key of the setting that makes this node listen on `address`.
std::string_view listen_setting_key(const base::Address& address, const Options& options) {
  return address == options.client ? "client" : address == options.http ? "http" : "peer";
}

Parsed<void> fill_proxies(const Settings& settings, Options& options) {
  auto proxies = networks_of(settings, "proxies");
  if (!proxies) {
    return std::unexpected(std::move(proxies).error());
  }
  options.proxies = *std::move(proxies);
  return {};
}

Parsed<void> fill_files(const Settings& settings, Options& options) {
  for (const auto& [key, target] : {std::pair("data", &options.data_folder),
                                    {"tls", &options.tls_folder},
                                    {"certificate", &options.certificate_file},
                                    {"certificate-key", &options.key_file},
                                    {"restore", &options.restore_file}}) {
    auto path = path_of(settings, key);
    if (!path) {
      return std::unexpected(std::move(path).error());
    }
    *target = *std::move(path);
  }
  for (const auto& [key, needed] : {std::pair("certificate", "tls"),
                                    {"certificate", "certificate-key"},
                                    {"certificate-key", "certificate"},
                                    {"restore-name", "restore"}}) {
    if (settings.contains(key) && !settings.contains(needed)) {
      return setting_error(find_setting(settings, key), std::string("requires --") + needed);
    }
  }
  if (settings.contains("force") && !settings.contains("recover-alone") && !settings.contains("restore")) {
    return setting_error(find_setting(settings, "force"), "requires --recover-alone or --restore");
  }
  for (const auto& [key, other] : {std::pair("restore", "reset"),
                                   {"restore", "recover-alone"},
                                   {"bootstrap", "join"},
                                   {"set-aside", "restore"},
                                   {"set-aside", "reset"},
                                   {"set-aside", "recover-alone"}}) {
    if (settings.contains(key) && settings.contains(other)) {
      return setting_error(find_setting(settings, key), std::string("cannot be combined with --") + other);
    }
  }
  return {};
}

Parsed<Options> read_options(const Settings& settings) {
  Options options;
  const Setting id = find_setting(settings, "id");
  const auto node = parse_node_id(id.text);
  if (!node) {
    return setting_error(id,
                         "\"" + id.text + "\" is not a number from 1 to " + std::to_string(base::kMaxNodeId));
  }
  options.id = *node;
  const Setting priority = find_setting(settings, "priority");
  const auto rank = parse_number(priority.text, kMaxPriority);
  if (!rank) {
    return setting_error(
        priority, "\"" + priority.text + "\" is not a number from 0 to " + std::to_string(kMaxPriority));
  }
  options.priority = *rank;
  if (auto filled = fill_files(settings, options); !filled) {
    return std::unexpected(std::move(filled).error());
  }
  options.check_config_only = settings.contains("check-config");
  options.config_file = find_setting(settings, "config").text;
  options.has_cluster_list = settings.contains("cluster");
  options.bootstrap = settings.contains("bootstrap");
  options.reset = settings.contains("reset");
  options.recover_alone = settings.contains("recover-alone");
  options.force = settings.contains("force");
  options.set_aside = settings.contains("set-aside");
  options.insecure = settings.contains("insecure");
  for (const auto fill : {fill_cluster, fill_join, fill_proxies}) {
    if (auto filled = fill(settings, options); !filled) {
      return std::unexpected(filled.error());
    }
  }
  if (auto filled = fill_addresses(settings, options); !filled) {
    return std::unexpected(std::move(filled).error());
  }
  if (auto checked = check_join(settings, options); !checked) {
    return std::unexpected(std::move(checked).error());
  }
  auto listening = check_listen_conflicts(settings, options);
  // Check whether this node's entry in --cluster names its client or HTTP port instead of its peer port. That
  // mistake is reported as an error in two cases:
  // - The list has several nodes, so peers would connect to the wrong port.
  // - Two listen addresses conflict. The start fails anyway, and the wrong port is the likely cause.
  // Otherwise the mistake causes only a warning, because no peer connects to a single node.
  if (settings.contains("cluster") && (options.cluster.size() > 1 || !listening)) {
    if (const auto port_error = find_wrong_port_in_cluster(options)) {
      return setting_error(find_setting(settings, "cluster"), *port_error);
    }
  }
  if (!listening) {
    return std::unexpected(std::move(listening).error());
  }
  if (const auto exposed = exposed_addresses(options);
      !exposed.empty() && !options.insecure && options.tls_folder.empty()) {
    const Setting& setting = find_setting(settings, listen_setting_key(exposed.front(), options));
    return setting_error(
        setting, base::to_string(exposed.front()) +
                     " can be reached from other machines, but its traffic would not be encrypted; " +
                     (setting.location.starts_with("--") ? "use --tls DIR, or --insecure"
                                                         : "add tls = \"DIR\", or add insecure = true") +
                     " if the network is private and trusted");
  }
  return options;
}

}  // namespace

std::expected<Options, EarlyExit> parse_options(const std::vector<std::string>& arguments) {
  const auto settings = read_settings(arguments);
  if (!settings) {
    return std::unexpected(settings.error());
  }
  auto options = read_options(*settings);
  if (!options) {
    return usage_error(options.error());
  }
  if (const auto filled = fill_operations_options(*settings, *options); !filled) {
    return usage_error(filled.error());
  }
  return *std::move(options);
}

std::vector<base::Address> exposed_addresses(const Options& options) {
  std::vector<base::Address> exposed;
  for (const auto* address : {&options.client, &options.peer, &options.http}) {
    if (!address->is_loopback()) {
      exposed.push_back(*address);
    }
  }
  return exposed;
}

std::optional<std::string> find_wrong_port_in_cluster(const Options& options) {
  const auto self = std::ranges::find(options.cluster, options.id, &ListedPeer::id);
  // Check this node's --cluster entry only if it is also the address that the node advertises to its peers.
  // If --advertise-peer names a different address, peers dial both addresses, so they reach the node even if
  // the entry has the wrong port.
  if (self == options.cluster.end() || self->address != options.advertise_peer) {
    return std::nullopt;
  }
  const std::string listed = base::to_string(self->address) + " is where ";
  const std::string advice = "; list the node's peer port instead (--peer, usually 7701)";
  if (is_same_endpoint(self->address, options.client) || self->address == options.advertise_client) {
    return listed + "clients connect to node " + std::to_string(self->id.value()) + " (--client)" + advice;
  }
  if (is_same_endpoint(self->address, options.http)) {
    return listed + "browsers connect to node " + std::to_string(self->id.value()) + " (--http)" + advice;
  }
  return std::nullopt;
}

std::optional<std::string> find_peer_port_mismatch(const Options& options) {
  const auto self = std::ranges::find(options.cluster, options.id, &ListedPeer::id);
  if (options.cluster.size() < 2 || self == options.cluster.end() ||
      self->address != options.advertise_peer || self->address.port == options.peer.port) {
    return std::nullopt;
  }
  return "this node listens for peers on port " + std::to_string(options.peer.port) +
         ", but --cluster lists port " + std::to_string(self->address.port) +
         "; correct one of them unless the port is forwarded";
}

std::optional<std::string> find_loopback_in_cluster(
    const Options& options, const std::function<bool(const std::string& host)>& is_loopback_name) {
  const auto is_local = [&](const ListedPeer& peer) {
    return peer.address.is_loopback() || (peer.id == options.id && is_loopback_name(peer.address.host));
  };
  const auto local = std::ranges::find_if(options.cluster, is_local);
  if (local == options.cluster.end() || std::ranges::all_of(options.cluster, is_local)) {
    return std::nullopt;
  }
  return base::to_string(local->address) + " is a loopback address, so other machines cannot reach node " +
         std::to_string(local->id.value()) + " there; list its network address instead";
}

std::string describe_node(const Options& options) {
  return "node " + std::to_string(options.id.value()) + " with its data in " + options.data_folder +
         "; clients connect to " + base::to_string(options.client) + ", other nodes to " +
         base::to_string(options.peer) + ", browsers to " + base::to_string(options.http) +
         (options.accepts_plaintext() ? "" : ", all over TLS");
}

std::string describe_awaited_nodes(const Options& options) {
  if (!options.join.empty()) {
    std::string addresses;
    for (const base::Address& address : options.join) {
      addresses += (addresses.empty() ? "" : ", ") + base::to_string(address);
    }
    return "the cluster at " + addresses + " to add this node";
  }
  std::vector<ListedPeer> others = options.cluster;
  std::erase_if(others, [&](const ListedPeer& peer) { return peer.id == options.id; });
  return format_node_ids(others);
}

}  // namespace parley::parleyd
