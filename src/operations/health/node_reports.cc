#include "operations/health/node_reports.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <optional>

#include "base/hex.h"
#include "base/net/web_address.h"
#include "health/node_probe.h"
#include "node/api/readiness.h"
#include "operations/health/set_aside_copies.h"
#include "parley/internal/v1/health.pb.h"
#include "tls/certificate_manager.h"

namespace parley::operations {
namespace {

using internal::v1::HealthReport;

constexpr const char* kHealthTopic = "health";
constexpr std::chrono::milliseconds kReportTimeout{2'000};

void add_status_to_report(const node::NodeStatus& status, HealthReport& report) {
  const std::vector<std::string> reasons = node::why_not_ready(status);
  report.set_ready(reasons.empty());
  report.mutable_problems()->Add(reasons.begin(), reasons.end());
  if (!status.alarm.empty()) {
    report.add_problems(status.alarm);
  }
  report.set_writable(status.writable);
  report.set_applied_index(status.applied_index);
  report.set_disk_full(status.is_disk_full);
  if (status.disk_free_bytes) {
    report.set_disk_free_bytes(*status.disk_free_bytes);
  }
  report.set_missing_chunks(status.missing_blobs);
  report.set_file_disk_full(status.is_blob_disk_full);
  if (status.log_writes > 0) {
    report.set_mean_sync_seconds(static_cast<double>(status.log_write_us) / 1e6 /
                                 static_cast<double>(status.log_writes));
  }
}

// Parses a node's health report. `requested_s` is this machine's wall time from just before the report was
// requested. The report contains the time on the node's clock, which the node read between `requested_s` and
// now. If that time is outside this interval, the error of the node's clock is the distance from that time to
// the nearer end of the interval.
std::optional<health::NodeReport> decode_report(const std::string& bytes,
                                                const health::NodeAddresses& addresses, double requested_s) {
  HealthReport in;
  if (!in.ParseFromString(bytes)) {
    return std::nullopt;
  }
  const double responded_s = std::max(requested_s, health::wall_clock_s());
  const auto number_if = [](bool is_present, auto value) {
    return is_present ? std::optional(static_cast<double>(value)) : std::nullopt;
  };
  return health::NodeReport{
      .version = in.version(),
      .problems = {in.problems().begin(), in.problems().end()},
      .is_ready = in.ready(),
      .is_writable = in.writable(),
      .applied_index = in.applied_index(),
      .uptime_s = in.uptime_seconds(),
      .is_disk_full = in.disk_full(),
      .free_bytes = number_if(in.has_disk_free_bytes(), in.disk_free_bytes()),
      .total_bytes = number_if(in.has_disk_total_bytes(), in.disk_total_bytes()),
      .missing_chunks = static_cast<double>(in.missing_chunks()),
      .is_file_disk_full = in.file_disk_full(),
      .mean_sync_s = number_if(in.has_mean_sync_seconds(), in.mean_sync_seconds()),
      .clock_ahead_s = in.clock_seconds() - std::clamp(in.clock_seconds(), requested_s, responded_s),
      .certificate_left_s = number_if(in.has_certificate_expiry_seconds(),
                                      static_cast<double>(in.certificate_expiry_seconds()) - responded_s),
      .is_certificate_refused = in.certificate_refused(),
      .uncovered_host_name = in.uncovered_host_name(),
      .certificate_problem = in.certificate_problem(),
      .uses_acme = in.uses_acme(),
      .accepts_plaintext = in.accepts_plaintext() && !addresses.is_plaintext_local(in.loopback_only()),
      .set_aside_copies = {in.set_aside_copies().begin(), in.set_aside_copies().end()}};
}

// Probes a member's client port, and returns a report only if the member is running without this cluster's
// data. Such a node has no peer connection, so only its client port shows that it is running.
std::optional<health::NodeReport> probe_node_without_our_data(
    const health::NodeAddresses& addresses, const base::ClusterId& cluster_id,
    std::chrono::steady_clock::time_point deadline) {
  auto report = health::probe_node(addresses, base::to_string(cluster_id), deadline);
  return report && report->lacks_our_data() ? report : std::nullopt;
}

std::string own_web_app_host(const node::NodeStatus& status) {
  const auto self = std::ranges::find(status.nodes, status.self, &node::MemberStatus::id);
  const std::string address = self == status.nodes.end() ? "" : self->http_address;
  return base::parse_web_address(address).value_or(base::WebAddress()).host_port.host;
}

}  // namespace

NodeReports::NodeReports(ClusterAccess& cluster, LocalNode local)
    : cluster_(cluster), local_(std::move(local)) {
  cluster_.set_handler(kHealthTopic, [this](base::NodeId, const std::string&) -> base::Result<std::string> {
    return encode_own_report();
  });
}

std::string NodeReports::encode_own_report() const {
  const node::NodeStatus status = cluster_.status();
  HealthReport report;
  add_status_to_report(status, report);
  report.set_version(local_.version);
  report.set_uptime_seconds(
      std::chrono::duration<double>(std::chrono::steady_clock::now() - started_at_).count());
  std::error_code error;
  if (const auto space = std::filesystem::space(local_.data_folder, error); !error) {
    report.set_disk_total_bytes(space.capacity);
  }
  if (local_.certificate_manager) {
    const tls::ProblemKind problem = local_.certificate_manager->problem().kind;
    report.set_certificate_expiry_seconds(
        local_.certificate_manager->for_clients().certificate_info().expires_unix_s);
    report.set_certificate_refused(local_.certificate_manager->are_files_refused());
    report.set_certificate_problem(std::string(tls::name_of(problem)));
    if (problem == tls::ProblemKind::wrong_name) {
      report.set_uncovered_host_name(own_web_app_host(status));
    }
  }
  for (const std::string& copy : list_set_aside_copies(local_.data_folder, status.cluster_id)) {
    report.add_set_aside_copies(copy);
  }
  report.set_uses_acme(local_.uses_acme);
  report.set_accepts_plaintext(local_.accepts_plaintext);
  report.set_loopback_only(local_.is_loopback_only);
  report.set_clock_seconds(health::wall_clock_s());
  return report.SerializeAsString();
}

health::NodeObservation NodeReports::observe(const node::MemberStatus& member,
                                             const node::NodeStatus& status) const {
  const auto deadline = std::chrono::steady_clock::now() + kReportTimeout;
  const health::NodeAddresses addresses{member.client_address, member.peer_address, member.http_address};
  health::NodeObservation observation{.id = member.id.value(), .is_voter = member.is_voter};
  const double requested_s = health::wall_clock_s();
  const base::Result<std::string> response = member.id == status.self
                                                 ? encode_own_report()
                                                 : cluster_.ask(member.id, kHealthTopic, {}, kReportTimeout);
  const bool is_older_release = !response && response.error().code == base::Code::unimplemented;
  if (response) {
    observation.report = decode_report(*response, addresses, requested_s);
  } else if (is_older_release && !addresses.hides_client_port()) {
    observation.report = health::probe_node(addresses, base::to_string(status.cluster_id), deadline);
  } else if (!status.writable && !addresses.hides_client_port()) {
    observation.report = probe_node_without_our_data(addresses, status.cluster_id, deadline);
  }
  // A peer is in contact if it answered the request. A peer of an older release does not support the request,
  // so it is in contact if it answered the probe or if `member.healthy` is true. `member.healthy` is only a
  // fallback, because it is weak evidence: while this node is a follower, an open connection makes it true,
  // even if the peer's process hangs.
  observation.is_in_contact = is_older_release ? observation.report || member.healthy : response.has_value();
  if (!observation.report) {
    const std::string& address = is_older_release ? member.client_address : member.peer_address;
    observation.closed_ports.push_back((is_older_release ? "--client " : "--peer ") +
                                       (address.empty() ? "(not known yet)" : address));
  }
  return observation;
}

std::vector<health::NodeObservation> NodeReports::collect(const node::NodeStatus& status) const {
  std::vector<std::future<health::NodeObservation>> pending;
  pending.reserve(status.nodes.size());
  for (const node::MemberStatus& member : status.nodes) {
    pending.push_back(std::async(std::launch::async, [&] { return observe(member, status); }));
  }
  std::vector<health::NodeObservation> nodes;
  nodes.reserve(pending.size());
  for (auto& observation : pending) {
    nodes.push_back(observation.get());
  }
  std::ranges::sort(nodes, {}, &health::NodeObservation::id);
  return nodes;
}

}  // namespace parley::operations
