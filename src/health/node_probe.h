// Builds a node's report from its /metrics and /readyz, which every release serves without a login, and
// probes the address of the web app. Thread-safe. probe_node() and probe_web_app() block.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/net/address.h"
#include "base/net/web_address.h"
#include "health/node_report.h"

namespace parley::health {

// The addresses that a node has announced. They are empty if the node has never run.
struct NodeAddresses {
  std::string client;
  std::string peer;
  std::string web_app;

  // These three functions return an address with port 0 if the node has not announced that address.
  [[nodiscard]] base::Address client_address() const;
  [[nodiscard]] base::Address peer_address() const;
  [[nodiscard]] base::WebAddress web_address() const;

  // Returns true if the node needs no TLS, because no unencrypted traffic leaves its machine. The client and
  // peer addresses must be loopback addresses, and one of these conditions must hold:
  // - The web address is a loopback address too.
  // - The web address begins with https://, and the node listens only on loopback (`is_loopback_only`).
  //   Browsers can then reach the node only through a proxy on the same machine, and that proxy provides TLS.
  [[nodiscard]] bool is_plaintext_local(bool is_loopback_only) const;
  // Returns true if the node's client address is a loopback address, but its peer address is not. Another
  // machine that dialled that client address would connect to itself, and not to this node.
  [[nodiscard]] bool hides_client_port() const;
  // Returns true if the node's web address is a loopback address, but its peer address is not. Only the
  // node's own machine can reach such a web address, which may be a container's published port or a proxy.
  [[nodiscard]] bool hides_web_port() const;
};

// Fetches a node's metrics and builds a report from them. Returns nullopt if the node has no client address,
// or if its metrics cannot be fetched before the deadline. `cluster_id` is the local node's cluster id, which
// is used to detect that the probed node belongs to another cluster.
[[nodiscard]] std::optional<NodeReport> probe_node(const NodeAddresses& addresses,
                                                   const std::string& cluster_id,
                                                   std::chrono::steady_clock::time_point deadline);

struct WebProbe {
  bool has_responded = false;
  // Set if the response says that no node could serve the request.
  std::optional<AddressProblem::ProxyError> proxy_error{};
};

// Requests /healthz at `address`, on a single connection. `has_responded` is false if no connection can be
// made, or if the request times out. A timeout counts as a failure because a proxy that reaches no node may
// hold the request instead of rejecting it, as Caddy does.
[[nodiscard]] WebProbe probe_web_app(const base::WebAddress& address,
                                     std::chrono::steady_clock::time_point deadline);

// Returns this machine's Unix time, with fractions of a second.
[[nodiscard]] double wall_clock_s();

}  // namespace parley::health
