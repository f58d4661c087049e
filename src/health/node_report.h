// The observations from which the health checks draw their conclusions.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace parley::health {

// What a node reports about itself. An optional field is empty if the node does not report it, for example
// because it runs an older release.
struct NodeReport {
  std::string version;
  std::vector<std::string> problems;  // The reasons that /readyz lists.
  bool is_ready = true;               // /readyz returns 200. A ready node may still list a problem.
  bool is_writable = true;
  bool is_in_other_cluster = false;  // The node belongs to another cluster than the local node.
  // The node is running, but belongs to no cluster, for example because it has lost its data. It cannot vote.
  bool has_no_cluster = false;
  std::uint64_t applied_index = 0;
  std::optional<double> uptime_s;
  bool is_disk_full = false;
  std::optional<double> free_bytes;
  std::optional<double> total_bytes;
  double missing_chunks = 0;
  bool is_file_disk_full = false;
  std::optional<double> mean_sync_s;  // The mean duration of a log write, including its sync.
  // How far the node's clock is ahead of this machine's, or negative if it is behind. The node read its clock
  // at an unknown moment between the request and the response. The value is therefore 0 if the node's time
  // lies within that interval, and otherwise it is the distance to the nearer end of the interval. The true
  // difference can be larger.
  std::optional<double> clock_ahead_s;
  std::optional<double> certificate_left_s;  // Time until expiry. Empty if the node has no certificate.
  bool is_certificate_refused = false;       // The node cannot use the certificate that is now in its files.
  std::string uncovered_host_name;           // The web app's host name, if the certificate does not cover it.
  // What is wrong with the certificate, such as "missing_issuer". The values are the same as in the label of
  // the metric parley_certificate_problem.
  std::string certificate_problem;
  // The SHA-256 hash of the CA's certificate that the node presents on its peer port. Empty if it is unknown.
  std::string ca_fingerprint_hex{};
  bool uses_acme = false;
  bool accepts_plaintext = false;  // The node accepts connections without TLS from other machines.
  // Copies of old data that the node never purges, as paths relative to its data folder. The list also
  // includes any marker file of another cluster in the blobs folder, because such a file keeps the node from
  // deleting blobs.
  std::vector<std::string> set_aside_copies{};
  // The node's own id, and the ids of the members that the node knows. Only probe_node() fills these in.
  std::optional<std::uint32_t> node_id{};
  std::vector<std::uint32_t> member_ids{};

  [[nodiscard]] bool lacks_our_data() const { return has_no_cluster || is_in_other_cluster; }
};

// Returns the report's problems as one line. A problem such as "no leader" is omitted if another problem
// repeats it and adds its cause, as in "no leader: ...".
[[nodiscard]] std::string describe_problems(const NodeReport& report);

// A problem with a client or web address that a member advertises. The member itself may be healthy, because
// the address may lead to a proxy or to another machine.
struct AddressProblem {
  // A removed node responds at the address, possibly through a proxy. For example, a DNS record may still
  // name that node's machine.
  struct RemovedNode {
    std::string host;  // The IP address to which the address resolves.
    std::uint32_t id = 0;
    auto operator<=>(const RemovedNode&) const = default;
  };
  // Nothing responds, and the address resolves to an IP address at which no member has its peer port.
  struct UnknownHost {
    std::string host;
    auto operator<=>(const UnknownHost&) const = default;
  };
  // Nothing responds at an address that several members advertise, so no single member is to blame.
  struct SharedAddressClosed {
    auto operator<=>(const SharedAddressClosed&) const = default;
  };
  // The server at the address responds, but with the status of a proxy that cannot reach a node.
  struct ProxyError {
    unsigned http_status = 0;
    auto operator<=>(const ProxyError&) const = default;
  };

  std::string flag;     // "--advertise-http" or "--advertise-client".
  std::string address;  // For example, "chat.example.org:443".
  std::variant<RemovedNode, UnknownHost, SharedAddressClosed, ProxyError> cause;

  auto operator<=>(const AddressProblem&) const = default;
};

// What is known about one member of the cluster.
struct NodeObservation {
  std::uint32_t id = 0;
  bool is_voter = true;
  // The node's addresses at which it did not respond, each with its flag, such as "--peer 192.0.2.1:7701".
  std::vector<std::string> closed_ports;
  bool is_in_contact = false;                      // The local node is in contact with this node.
  std::optional<NodeReport> report;                // Empty if the node did not respond.
  bool is_address_taken = false;                   // Another member now runs at this node's peer address.
  std::vector<AddressProblem> address_problems{};  // These addresses are not also listed in `closed_ports`.
};

}  // namespace parley::health
