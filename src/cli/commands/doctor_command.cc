// The `cluster doctor` command: probes the ports, /metrics and /readyz of all nodes in parallel, which needs
// no login, and prints the resulting diagnosis.
#include <fmt/format.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <future>
#include <memory>

#include "base/limits.h"
#include "base/net/web_address.h"
#include "base/text/prometheus_text.h"
#include "base/text/terminal_escaping.h"
#include "cli/cluster/diagnosis.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "http_client/get.h"
#include "tls/blocking_connection.h"

namespace parley::cli {
namespace {

double wall_clock_s() {
  return std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
}

std::vector<std::string> parse_readiness_reasons(const std::string& readiness) {
  std::vector<std::string> reasons;
  if (google::protobuf::Struct json; google::protobuf::util::JsonStringToMessage(readiness, &json).ok()) {
    for (const auto& reason : (*json.mutable_fields())["reasons"].list_value().values()) {
      reasons.push_back(reason.string_value());
    }
  }
  return reasons;
}

// Reads the node's /metrics and /readyz. Returns nullopt if the node does not respond with its metrics.
std::optional<NodeReport> fetch_node_report(const base::Address& address, const std::string& cluster_id,
                                            tls::BlockingConnection::Time deadline) {
  const double requested_s = wall_clock_s();
  const std::string metrics = http_client::get(address, "/metrics", deadline).value_or("");
  const double responded_s = std::max(requested_s, wall_clock_s());
  const auto metric = [&metrics](std::string_view name) { return base::find_metric(metrics, name); };
  NodeReport report{
      .version = base::find_metric_label(metrics, "parley_build_info"),
      .problems = parse_readiness_reasons(http_client::get(address, "/readyz", deadline).value_or("")),
      .is_writable = metric("parley_writable") == 1,
      .is_disk_full = metric("parley_disk_full") == 1,
      .free_bytes = metric("parley_disk_free_bytes"),
      .missing_chunks = metric("parley_lacking_chunks").value_or(0),
      .is_file_disk_full = metric("parley_file_disk_full") == 1,
      .is_certificate_refused = metric("parley_certificate_refused") == 1,
      .certificate_problem = base::find_metric_label(metrics, "parley_certificate_problem"),
      .accepts_plaintext = metric("parley_tls_only") != 1};
  const std::string node_cluster_id = base::find_metric_label(metrics, "parley_cluster_info");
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
  return report.version.empty() ? std::nullopt : std::optional(report);
}

NodeObservation examine_node(const v1::Node& node, const std::string& cluster_id,
                             tls::BlockingConnection::Time deadline) {
  // A node that has never run has announced no addresses. Its ports are zero here.
  const auto clients = base::parse_address(node.client_addr()).value_or(base::Address());
  const auto peers = base::parse_address(node.peer_addr()).value_or(base::Address());
  const auto web_app = base::parse_web_address(node.http_addr()).value_or(base::WebAddress()).host_port;
  const auto accepts_connection = [deadline](const base::Address& at) {
    return at.port != 0 &&
           tls::BlockingConnection::connect(at, deadline, std::chrono::seconds(1)).has_value();
  };
  auto is_peer_port_open = std::async(std::launch::async, accepts_connection, peers);
  // If only the web app's address is a loopback address, it refers to a container's published port or to a
  // proxy on the node's machine. It cannot be probed from here.
  const bool is_web_app_elsewhere = web_app.is_loopback() && !peers.is_loopback();
  auto is_web_port_open =
      std::async(std::launch::async, [&] { return is_web_app_elsewhere || accepts_connection(web_app); });
  NodeObservation observation{
      .id = node.id(),
      .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER,
      .is_in_contact = node.healthy(),
      .report = clients.port != 0 ? fetch_node_report(clients, cluster_id, deadline) : std::nullopt};
  if (observation.report && observation.report->certificate_left_s) {
    auto connection = tls::BlockingConnection::connect(clients, deadline);
    if (connection && connection->start_tls(tls::Context::for_unverified_client(), web_app.host) &&
        !connection->stream().peer_matches_host(web_app.host)) {
      observation.report->uncovered_host_name = web_app.host;
    }
  }
  if (observation.report && clients.is_loopback() && peers.is_loopback() && web_app.is_loopback()) {
    observation.report->accepts_plaintext = false;
  }
  for (const auto& [flag, at, is_open] : {std::tuple("--client", clients, observation.report.has_value()),
                                          {"--peer", peers, is_peer_port_open.get()},
                                          {"--http", web_app, is_web_port_open.get()}}) {
    if (!is_open) {
      observation.closed_ports.push_back(
          fmt::format("{} {}", flag, at.port != 0 ? base::to_string(at) : "(not known yet)"));
    }
  }
  return observation;
}

// Returns whether any account is an admin; the last admin may have deleted its account. Returns nullopt if
// there are no accounts or the call fails.
std::optional<bool> has_admin(client::AdminClient& node, std::chrono::milliseconds timeout) {
  std::optional<bool> found;
  v1::ListPeopleRequest request;
  request.set_page_size(base::kMaxPageSize);
  do {
    const auto page = node.read<v1::ListPeopleResponse>(request, {.timeout = timeout, .stop = {}});
    if (!page) {
      return std::nullopt;
    }
    for (const v1::Person& person : page->people()) {
      found = found == true || person.standing() == v1::STANDING_ADMIN;
    }
    request.set_page_token(page->next_page_token());
  } while (found != true && !request.page_token().empty());
  return found;
}

void print_finding(const Finding& finding, bool as_json) {
  constexpr std::array kNames = {"ok", "warning", "wrong"};
  const char* const health = kNames.at(static_cast<std::size_t>(finding.health));
  if (as_json) {
    print_line(fmt::format(R"({{"subject":"{}","health":"{}","what":{},"cure":{}}})", finding.subject, health,
                           json_string(finding.description), json_string(finding.remedy)));
    return;
  }
  print_line(fmt::format("{:<9}{:<14}{}", health, finding.subject, base::escape_line(finding.description)));
  if (!finding.remedy.empty()) {
    print_line(fmt::format("{:<23}-> {}", "", finding.remedy));
  }
}

ExitCode run_doctor(CliContext& context, const std::string& data) {
  auto admin = connect_to_local_node(context, data);
  if (!admin) {
    return admin.error();
  }
  const auto status = admin->status({.timeout = context.timeout(), .stop = {}});
  if (!status) {
    return context.fail(status.error());
  }
  if (status->cluster_id().empty()) {
    print_finding(diagnose_non_member(status->trouble()), context.json());
    return ExitCode::refused;
  }
  const auto deadline = std::chrono::steady_clock::now() + context.timeout() / 2;
  std::vector<std::future<NodeObservation>> examinations;
  for (const v1::Node& node : status->nodes()) {
    examinations.push_back(
        std::async(std::launch::async, examine_node, node, status->cluster_id(), deadline));
  }
  std::vector<NodeObservation> nodes;
  for (auto& examination : examinations) {
    nodes.push_back(examination.get());
  }
  std::vector<Finding> findings = diagnose(nodes, status->writable());
  if (const auto found = status->writable() ? has_admin(*admin, context.timeout() / 2) : std::nullopt) {
    findings.push_back(diagnose_admins(*found));
  }
  ExitCode code = ExitCode::done;
  for (const Finding& finding : findings) {
    print_finding(finding, context.json());
    code = finding.health == Health::wrong ? ExitCode::refused : code;
  }
  return code;
}

}  // namespace

void add_doctor_command(Command& cluster) {
  const auto data = std::make_shared<std::string>();
  Command& command = add_command(
      cluster, "doctor",
      "Check majority, ports, disks, files, clocks, certificates, versions and admins, and suggest fixes",
      "parley cluster doctor --data /var/lib/parley");
  command.options = {data_option(*data)};
  set_handler(command, [data](CliContext& context) { return run_doctor(context, *data); });
}

}  // namespace parley::cli
