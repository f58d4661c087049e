#include "health/node_probe.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>

#include "base/net/address.h"
#include "base/net/blocking_socket.h"
#include "base/net/web_address.h"
#include "base/text/parse_decimal.h"
#include "base/text/prometheus_text.h"
#include "http_client/get.h"

namespace parley::health {
namespace {

// Copies the body of /readyz into `report`. A node counts as ready only if the body says so.
void parse_readiness(const std::string& body, NodeReport& report) {
  report.is_ready = false;
  if (google::protobuf::Struct json; google::protobuf::util::JsonStringToMessage(body, &json).ok()) {
    auto& fields = *json.mutable_fields();
    report.is_ready = fields["ready"].bool_value();
    for (const auto& reason : fields["reasons"].list_value().values()) {
      report.problems.push_back(reason.string_value());
    }
  }
}

// Copies the ids of the members, and the node's own id, from `metrics` into `report`. No metric holds the
// node's id, so the id is taken to be that of the only member whose contact age is 0. If several members have
// that age, the id stays unknown. The id is needed only for a removed node, which has no contact with others.
void parse_node_ids(std::string_view metrics, NodeReport& report) {
  constexpr std::string_view kMemberPrefix = "\nparley_peer_healthy{node=\"";
  std::vector<std::uint32_t> candidates;
  for (std::string_view rest = metrics; rest.contains(kMemberPrefix);) {
    rest.remove_prefix(rest.find(kMemberPrefix) + kMemberPrefix.size());
    const std::string label(rest.substr(0, rest.find('"')));
    if (const auto id = base::parse_decimal<std::uint32_t>(label)) {
      report.member_ids.push_back(*id);
      if (base::find_metric(metrics, "parley_peer_contact_age_seconds{node=\"" + label + "\"}") == 0) {
        candidates.push_back(*id);
      }
    }
  }
  if (candidates.size() == 1) {
    report.node_id = candidates.front();
  }
}

}  // namespace

base::Address NodeAddresses::client_address() const {
  return base::parse_address(client).value_or(base::Address());
}

base::Address NodeAddresses::peer_address() const {
  return base::parse_address(peer).value_or(base::Address());
}

base::WebAddress NodeAddresses::web_address() const {
  return base::parse_web_address(web_app).value_or(base::WebAddress());
}

bool NodeAddresses::is_plaintext_local(bool is_loopback_only) const {
  const base::WebAddress web = web_address();
  const bool has_local_tls_proxy = is_loopback_only && web.scheme == base::WebScheme::https;
  return client_address().is_loopback() && peer_address().is_loopback() &&
         (web.host_port.is_loopback() || has_local_tls_proxy);
}

bool NodeAddresses::hides_client_port() const {
  return client_address().is_loopback() && !peer_address().is_loopback();
}

bool NodeAddresses::hides_web_port() const {
  return web_address().host_port.is_loopback() && !peer_address().is_loopback();
}

std::optional<NodeReport> probe_node(const NodeAddresses& addresses, const std::string& cluster_id,
                                     std::chrono::steady_clock::time_point deadline) {
  const base::Address address = addresses.client_address();
  if (address.port == 0) {
    return std::nullopt;
  }
  const double requested_s = wall_clock_s();
  const std::string metrics = http_client::get(address, "/metrics", deadline).value_or("");
  const double responded_s = std::max(requested_s, wall_clock_s());
  const auto metric = [&metrics](std::string_view name) { return base::find_metric(metrics, name); };
  NodeReport report{.version = base::find_metric_label(metrics, "parley_build_info"),
                    .is_writable = metric("parley_writable") == 1,
                    .applied_index = static_cast<std::uint64_t>(metric("parley_applied_index").value_or(0)),
                    .uptime_s = metric("parley_uptime_seconds"),
                    .is_disk_full = metric("parley_disk_full") == 1,
                    .free_bytes = metric("parley_disk_free_bytes"),
                    .missing_chunks = metric("parley_lacking_chunks").value_or(0),
                    .is_file_disk_full = metric("parley_file_disk_full") == 1,
                    .is_certificate_refused = metric("parley_certificate_refused") == 1,
                    .certificate_problem = base::find_metric_label(metrics, "parley_certificate_problem"),
                    .uses_acme = metric("parley_acme_enabled") == 1,
                    .accepts_plaintext = metric("parley_tls_only") != 1 &&
                                         !addresses.is_plaintext_local(metric("parley_loopback_only") == 1)};
  if (report.version.empty()) {
    return std::nullopt;
  }
  parse_readiness(http_client::get(address, "/readyz", deadline).value_or(""), report);
  parse_node_ids(metrics, report);
  const std::string node_cluster_id = base::find_metric_label(metrics, "parley_cluster_info");
  // Releases before 0.1.3 lack this metric, so a missing metric does not mean that the node has no cluster.
  report.has_no_cluster =
      node_cluster_id.empty() && base::has_labelled_metric(metrics, "parley_cluster_info");
  report.is_in_other_cluster =
      !node_cluster_id.empty() && !cluster_id.empty() && node_cluster_id != cluster_id;
  if (const auto writes = metric("parley_log_writes_total"); writes > 0) {
    report.mean_sync_s = metric("parley_log_write_seconds_total").value_or(0) / *writes;
  }
  if (const auto clock_s = metric("parley_clock_seconds")) {
    report.clock_ahead_s = *clock_s - std::clamp(*clock_s, requested_s, responded_s);
  }
  if (const auto expiry_s = metric("parley_certificate_expiry_timestamp_seconds")) {
    report.certificate_left_s = *expiry_s - responded_s;
  }
  return report;
}

WebProbe probe_web_app(const base::WebAddress& address, std::chrono::steady_clock::time_point deadline) {
  if (address.host_port.port == 0) {
    return {};
  }
  const auto socket = base::connect_to_host(address.host_port, deadline, std::chrono::seconds(1));
  if (!socket) {
    return {};
  }
  const auto status = http_client::get_status(*socket, address, "healthz", deadline);
  if (status == std::unexpected(http_client::NoStatus::timed_out)) {
    return {};
  }
  // These are Bad Gateway, Service Unavailable and Gateway Timeout. Other errors prove nothing, because a
  // proxy may block the path, or ask for a login or a client certificate.
  if (status && *status >= 502 && *status <= 504) {
    return {.has_responded = true, .proxy_error = AddressProblem::ProxyError{*status}};
  }
  return {.has_responded = true};
}

double wall_clock_s() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace parley::health
