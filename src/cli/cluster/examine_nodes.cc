#include "cli/cluster/examine_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/hex.h"
#include "base/net/address.h"
#include "base/net/host_resolver.h"
#include "health/node_probe.h"

namespace parley::cli {
namespace {

using health::AddressProblem;

struct AddressProbe {
  bool is_open = false;  // Something responded at the address.
  std::vector<AddressProblem> problems{};
  bool is_shared = false;  // Several members advertise the address.
};

health::NodeAddresses addresses_of(const v1::Node& node) {
  return {node.client_addr(), node.peer_addr(), node.http_addr()};
}

bool accepts_connection(const base::Address& address, tls::BlockingConnection::Time deadline) {
  return address.port != 0 &&
         tls::BlockingConnection::connect(address, deadline, std::chrono::seconds(1)).has_value();
}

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
  // Blame the host name only if the lookup has failed, and not if it is still running at the deadline.
  const auto resolved = base::HostResolver().resolve(address.host, deadline);
  const bool is_unknown_name =
      !resolved && resolved.error() == base::HostResolver::ResolveError::no_such_host;
  return base::to_string(address) + (is_unknown_name ? " (the host name cannot be resolved)" : "");
}

// Returns the id of the node that sent `report`, if that node has this cluster's data but is no longer a
// member. Returns nullopt if the local node does not accept writes, because its list of members may then be
// out of date.
std::optional<std::uint32_t> find_removed_node_id(const std::optional<health::NodeReport>& report,
                                                  const v1::GetStatusResponse& status) {
  if (!status.writable() || !report || !report->node_id || report->lacks_our_data()) {
    return std::nullopt;
  }
  return std::ranges::count(status.nodes(), *report->node_id, &v1::Node::id) == 0 ? report->node_id
                                                                                  : std::nullopt;
}

// Resolves `address`, and probes each resulting IP address that does not belong to a member's peer address.
// Reports those at which a removed node responds. If `address` resolves to no member, also reports the other
// IP addresses as unknown hosts. If it does resolve to a member, the other IP addresses may be that member's,
// for example for IPv6.
std::vector<AddressProblem> probe_outside_hosts(const char* flag, const base::Address& address,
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
    for (const std::string& host : resolve(addresses_of(member).peer_address())) {
      leads_to_member = std::erase(hosts, host) > 0 || leads_to_member;
    }
  }
  std::vector<AddressProblem> problems;
  for (const std::string& host : hosts) {
    const auto report = health::probe_node(
        {.client = base::to_string(base::Address{host, address.port})}, status.cluster_id(),
        std::min(deadline, std::chrono::steady_clock::now() + std::chrono::seconds(1)));
    if (const auto id = find_removed_node_id(report, status)) {
      problems.push_back({flag, base::to_string(address), AddressProblem::RemovedNode{host, *id}});
    } else if (!leads_to_member) {
      problems.push_back({flag, base::to_string(address), AddressProblem::UnknownHost{host}});
    }
  }
  return problems;
}

AddressProbe probe_web_address(const base::WebAddress& web_app, const v1::GetStatusResponse& status,
                               tls::BlockingConnection::Time deadline) {
  constexpr const char* kFlag = "--advertise-http";
  const base::Address& address = web_app.host_port;
  // Either probe may take until the deadline, so they run side by side.
  auto outside_hosts =
      std::async(std::launch::async, [&] { return probe_outside_hosts(kFlag, address, status, deadline); });
  const health::WebProbe web = health::probe_web_app(web_app, deadline);
  const auto advertisers = std::ranges::count(
      status.nodes(), web_app, [](const v1::Node& node) { return addresses_of(node).web_address(); });
  AddressProbe probe{.is_open = web.has_responded,
                     .problems = outside_hosts.get(),
                     .is_shared = address.port != 0 && advertisers > 1};
  if (web.proxy_error) {
    probe.problems.push_back({kFlag, base::to_string(address), *web.proxy_error});
  }
  if (probe.is_shared && !probe.is_open && probe.problems.empty()) {
    probe.problems.push_back(
        {kFlag, describe_closed_address(address, deadline), AddressProblem::SharedAddressClosed()});
  }
  return probe;
}

// Adds the result of probing one of a member's addresses to `observation`, whose `report` must already be
// set.
void record_probe(const char* flag, const base::Address& address, AddressProbe probe,
                  tls::BlockingConnection::Time deadline, health::NodeObservation& observation) {
  // An unknown host is not a problem if the address responds, because the host may be a proxy. It is also
  // left out if only a stopped member advertises the address, because that member gets a finding of its own.
  const bool is_running = observation.report || observation.is_in_contact;
  if (probe.is_open || (!is_running && !probe.is_shared)) {
    std::erase_if(probe.problems, [](const AddressProblem& problem) {
      return std::holds_alternative<AddressProblem::UnknownHost>(problem.cause);
    });
  }
  if (!probe.is_open && probe.problems.empty()) {
    observation.closed_ports.push_back(
        fmt::format("{} {}", flag, describe_closed_address(address, deadline)));
  }
  std::ranges::move(probe.problems, std::back_inserter(observation.address_problems));
}

// `web_probe` is the probe of the member's web address. It is an empty future if that address is a loopback
// address but the member's peer address is not (see hides_web_port()).
health::NodeObservation examine_node(const v1::Node& node, const v1::GetStatusResponse& status,
                                     const std::shared_future<AddressProbe>& web_probe,
                                     tls::BlockingConnection::Time deadline) {
  // The probes below cannot distinguish two members at one address, so they would mistake the address's new
  // owner for `node`.
  if (const v1::Node* const owner = find_new_owner_of_address(node, status)) {
    return {.id = node.id(),
            .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER,
            .closed_ports = {fmt::format("--peer {}, which node {} now uses", node.peer_addr(), owner->id())},
            .is_address_taken = true};
  }
  const health::NodeAddresses at = addresses_of(node);
  auto is_peer_port_open = std::async(std::launch::async, accepts_connection, at.peer_address(), deadline);
  auto client_problems = std::async(std::launch::async, [&] {
    return at.hides_client_port()
               ? std::vector<AddressProblem>()
               : probe_outside_hosts("--advertise-client", at.client_address(), status, deadline);
  });
  // Do not probe another node's client address if it is a loopback address but that node's peer address is
  // not. The probe would connect to this machine, and could mistake the local node for `node`.
  const bool can_reach_client_port = node.id() == status.node_id() || !at.hides_client_port();
  health::NodeObservation observation{
      .id = node.id(),
      .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER,
      .is_in_contact = node.healthy(),
      .report = can_reach_client_port ? health::probe_node(at, status.cluster_id(), deadline) : std::nullopt};
  if (find_removed_node_id(observation.report, status)) {
    observation.report.reset();
  }
  if (observation.report && observation.report->certificate_left_s) {
    const std::string web_host = at.web_address().host_port.host;
    auto connection = tls::BlockingConnection::connect(at.client_address(), deadline);
    if (connection && connection->start_tls(tls::Context::for_unverified_client(), web_host) &&
        !connection->stream().peer_matches_host(web_host)) {
      observation.report->uncovered_host_name = web_host;
    }
    observation.report->ca_fingerprint_hex = read_ca_fingerprint(at.peer_address(), deadline);
  }
  if (can_reach_client_port) {
    record_probe("--client", at.client_address(), {observation.report.has_value(), client_problems.get()},
                 deadline, observation);
  }
  record_probe("--peer", at.peer_address(), {is_peer_port_open.get()}, deadline, observation);
  if (web_probe.valid()) {
    record_probe("--http", at.web_address().host_port, web_probe.get(), deadline, observation);
  }
  return observation;
}

}  // namespace

std::vector<health::NodeObservation> examine_nodes(const v1::GetStatusResponse& status,
                                                   tls::BlockingConnection::Time deadline) {
  // The members often share one web address. It is probed only once, because simultaneous probes can overflow
  // a proxy's listen queue, and the proxy would then seem to be down.
  std::map<base::WebAddress, std::shared_future<AddressProbe>> web_probes;
  std::vector<std::future<health::NodeObservation>> examinations;
  for (const v1::Node& node : status.nodes()) {
    std::shared_future<AddressProbe> web_probe;
    if (const health::NodeAddresses at = addresses_of(node); !at.hides_web_port()) {
      const base::WebAddress address = at.web_address();
      if (!web_probes.contains(address)) {
        web_probes[address] =
            std::async(std::launch::async, probe_web_address, address, std::cref(status), deadline);
      }
      web_probe = web_probes.at(address);
    }
    examinations.push_back(std::async(std::launch::async, examine_node, std::cref(node), std::cref(status),
                                      web_probe, deadline));
  }
  std::vector<health::NodeObservation> observations;
  std::ranges::transform(examinations, std::back_inserter(observations),
                         [](auto& examination) { return examination.get(); });
  return observations;
}

}  // namespace parley::cli
