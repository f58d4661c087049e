#include "cli/cluster/examine_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <iterator>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/hex.h"
#include "base/net/address.h"
#include "base/net/host_resolver.h"
#include "base/net/web_address.h"
#include "health/node_probe.h"

namespace parley::cli {
namespace {

using health::StrayAddress;

// Returns the hash of the CA that a node presents on its peer port, or an empty string after a failure. This
// function uses the same handshake as a joining machine, because every other handshake on that port needs a
// client certificate. Nothing is sent after the handshake.
std::string read_ca_fingerprint(const base::Address& peers, tls::BlockingConnection::Time deadline) {
  auto connection = tls::BlockingConnection::connect(peers, deadline, std::chrono::seconds(1));
  return connection && connection->start_tls(tls::Context::for_join(), {})
             ? base::to_hex(connection->stream().presented_ca_fingerprint())
             : std::string();
}

// If the local node has no contact with `node`, returns another member that is running at the same peer
// address, or null if there is none. Two members share an address if a machine has lost its data, and has
// joined again under a new node id.
const v1::Node* find_new_owner_of_address(const v1::Node& node, const v1::GetStatusResponse& status) {
  const auto is_running = [&status](const v1::Node& member) {
    return member.healthy() || member.id() == status.node_id();
  };
  const auto found = std::ranges::find_if(status.nodes(), [&](const v1::Node& other) {
    return is_running(other) && other.peer_addr() == node.peer_addr();
  });
  return is_running(node) || node.peer_addr().empty() || found == status.nodes().end() ? nullptr : &*found;
}

// Describes an address at which a node did not respond. Port 0 stands for an address that is not known yet.
std::string describe_closed_address(const base::Address& address, tls::BlockingConnection::Time deadline) {
  if (address.port == 0) {
    return "(not known yet)";
  }
  // A lookup that has not finished by the deadline proves nothing about the name.
  const auto resolved = base::HostResolver().resolve(address.host, deadline);
  const bool is_unknown_name =
      !resolved && resolved.error() == base::HostResolver::ResolveError::no_such_host;
  return base::to_string(address) + (is_unknown_name ? " (the host name cannot be resolved)" : "");
}

// Returns true if `report` comes from a node that has this cluster's data, but is no longer a member. The
// local node's list of members may be out of date unless that node accepts writes.
bool is_from_removed_node(const std::optional<health::NodeReport>& report,
                          const v1::GetStatusResponse& status) {
  return status.writable() && report && report->node_id && !report->lacks_our_data() &&
         std::ranges::count(status.nodes(), *report->node_id, &v1::Node::id) == 0;
}

// Probes the hosts to which `address` leads, except for the members' peer hosts. Returns those at which a
// removed node responds. If `address` leads to no member at all, returns all of them. Otherwise the rest are
// left out, because they may be further addresses of the members, for example for IPv6.
std::vector<StrayAddress> probe_outside_hosts(const char* flag, const base::Address& address,
                                              const v1::GetStatusResponse& status,
                                              tls::BlockingConnection::Time deadline) {
  base::HostResolver resolver;
  const auto resolve = [&](const base::Address& at) {
    const base::HostResolver::Addresses none;
    return at.port == 0 ? none : resolver.resolve(at.host, deadline).value_or(none);
  };
  auto hosts = resolve(address);
  bool leads_to_member = false;
  for (const v1::Node& member : status.nodes()) {
    for (const std::string& host :
         resolve(base::parse_address(member.peer_addr()).value_or(base::Address()))) {
      leads_to_member = std::erase(hosts, host) > 0 || leads_to_member;
    }
  }
  std::vector<StrayAddress> strays;
  for (const std::string& host : hosts) {
    const auto report = health::probe_node(
        {.client = base::to_string(base::Address{host, address.port})}, status.cluster_id(),
        std::min(deadline, std::chrono::steady_clock::now() + std::chrono::seconds(1)));
    const auto removed_node_id = is_from_removed_node(report, status) ? report->node_id : std::nullopt;
    if (removed_node_id || !leads_to_member) {
      strays.push_back({fmt::format("{} {}", flag, base::to_string(address)), host, removed_node_id});
    }
  }
  return strays;
}

}  // namespace

health::NodeObservation examine_node(const v1::Node& node, const v1::GetStatusResponse& status,
                                     tls::BlockingConnection::Time deadline) {
  // The probes below do not check who responds, so they would mistake the address's new owner for `node`.
  if (const v1::Node* const owner = find_new_owner_of_address(node, status)) {
    return {.id = node.id(),
            .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER,
            .closed_ports = {fmt::format("--peer {}, which node {} now uses", node.peer_addr(), owner->id())},
            .is_address_taken = true};
  }
  // An address that is not known yet gets port 0 here. For example, a node that has never run has not
  // announced its client and web addresses.
  const auto clients = base::parse_address(node.client_addr()).value_or(base::Address());
  const auto peers = base::parse_address(node.peer_addr()).value_or(base::Address());
  const auto web_app = base::parse_web_address(node.http_addr()).value_or(base::WebAddress()).host_port;
  const auto accepts_connection = [deadline](const base::Address& at) {
    return at.port != 0 &&
           tls::BlockingConnection::connect(at, deadline, std::chrono::seconds(1)).has_value();
  };
  auto is_peer_port_open = std::async(std::launch::async, accepts_connection, peers);
  // If the web app's address is a loopback address but the peer address is not, the web app's address refers
  // to a container's published port or to a proxy on the node's machine. It cannot be probed from here.
  const bool is_web_app_elsewhere = web_app.is_loopback() && !peers.is_loopback();
  auto is_web_port_open =
      std::async(std::launch::async, [&] { return is_web_app_elsewhere || accepts_connection(web_app); });
  const auto start_outside_probe = [&](const char* flag, const base::Address& at) {
    // As above, such a loopback address does not mean the same host here as on the node's machine.
    const bool is_elsewhere = at.is_loopback() && !peers.is_loopback();
    return std::async(std::launch::async, probe_outside_hosts, flag, is_elsewhere ? base::Address() : at,
                      std::cref(status), deadline);
  };
  auto outside_clients = start_outside_probe("--client", clients);
  auto outside_web_app = start_outside_probe("--http", web_app);
  health::NodeObservation observation{
      .id = node.id(),
      .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER,
      .is_in_contact = node.healthy(),
      .report = health::probe_node({node.client_addr(), node.peer_addr(), node.http_addr()},
                                   status.cluster_id(), deadline)};
  if (is_from_removed_node(observation.report, status)) {
    observation.report.reset();
  }
  if (observation.report && observation.report->certificate_left_s) {
    auto connection = tls::BlockingConnection::connect(clients, deadline);
    if (connection && connection->start_tls(tls::Context::for_unverified_client(), web_app.host) &&
        !connection->stream().peer_matches_host(web_app.host)) {
      observation.report->uncovered_host_name = web_app.host;
    }
    observation.report->ca_fingerprint_hex = read_ca_fingerprint(peers, deadline);
  }
  const bool is_running = observation.report || observation.is_in_contact;
  for (auto [flag, at, is_open, strays] :
       {std::tuple("--client", clients, observation.report.has_value(), outside_clients.get()),
        {"--peer", peers, is_peer_port_open.get(), {}},
        {"--http", web_app, is_web_port_open.get(), outside_web_app.get()}}) {
    // An outside host without a removed node may be a proxy. It matters only if it hides a running member.
    if (is_open || !is_running) {
      std::erase_if(strays, [](const StrayAddress& stray) { return !stray.removed_node_id; });
    }
    if (!is_open && strays.empty()) {
      observation.closed_ports.push_back(fmt::format("{} {}", flag, describe_closed_address(at, deadline)));
    }
    std::ranges::move(strays, std::back_inserter(observation.stray_addresses));
  }
  return observation;
}

}  // namespace parley::cli
