// The `cluster doctor` command: probes the ports, /metrics and /readyz of all nodes in parallel, which needs
// no login, and prints the resulting diagnosis. The findings about background tasks come from the local node.
// The `cluster file-store` command prints only that node's findings about the file store.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <future>
#include <iterator>
#include <memory>
#include <regex>
#include <set>
#include <thread>

#include "base/hex.h"
#include "base/limits.h"
#include "base/net/host_resolver.h"
#include "base/net/web_address.h"
#include "base/os/read_file.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/context/node_settings.h"
#include "health/diagnosis.h"
#include "health/node_probe.h"
#include "health/task_diagnosis.h"
#include "tls/blocking_connection.h"

namespace parley::cli {
namespace {

using health::Finding;
using health::Health;
using health::NodeObservation;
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

NodeObservation examine_node(const v1::Node& node, const v1::GetStatusResponse& status,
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
  NodeObservation observation{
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

// Returns whether any account is an admin. A chat can lack an admin, for example after an import into an
// empty chat. Returns nullopt if there are no accounts other than bots, or if the call fails.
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
      if (!person.bot()) {
        found = found == true || person.standing() == v1::STANDING_ADMIN;
      }
    }
    request.set_page_token(page->next_page_token());
  } while (found != true && !request.page_token().empty());
  return found;
}

Finding to_finding(const v1::Finding& finding) {
  const Health unless_ok = finding.severity() == v1::SEVERITY_ERROR ? Health::wrong : Health::warning;
  return {finding.subject(), finding.severity() == v1::SEVERITY_OK ? Health::ok : unless_ok,
          finding.description(), finding.remedy()};
}

// Returns the local node's findings on these subjects: background tasks (such as ordering certificates and
// making backups), the delivery of pushes and webhook calls, the file store, and copies of old data that any
// node keeps. A node of an older release has no such findings.
std::vector<Finding> fetch_task_findings(const CliContext& context, client::AdminClient& node) {
  const auto response =
      node.read<v1::GetHealthResponse>(v1::GetHealthRequest(), {.timeout = context.timeout(), .stop = {}});
  std::vector<Finding> findings;
  if (!response) {
    if (response.error().code != base::Code::unimplemented) {
      print_warning("TASKS_NOT_CHECKED",
                    "backups and the public certificate were not checked: " + response.error().message,
                    context.json());
    }
    return findings;
  }
  for (const v1::Finding& finding : response->findings()) {
    if (health::is_task_subject(finding.subject()) || finding.subject() == health::kCopiesSubject) {
      findings.push_back(to_finding(finding));
    }
  }
  return findings;
}

void print_finding(const Finding& finding, bool as_json) {
  constexpr std::array kNames = {"ok", "warning", "wrong"};
  const char* const level = kNames.at(static_cast<std::size_t>(finding.health));
  if (as_json) {
    print_line(fmt::format(R"({{"subject":"{}","health":"{}","what":{},"cure":{}}})", finding.subject, level,
                           json_string(finding.description), json_string(finding.remedy)));
    return;
  }
  print_line(fmt::format("{:<9}{:<14}{}", level, finding.subject, base::escape_line(finding.description)));
  if (!finding.remedy.empty()) {
    print_line(fmt::format("{:<23}-> {}", "", base::escape_line(finding.remedy)));
  }
}

// Returns the local node's status. In a new cluster, the members need a moment to announce their addresses,
// and a node cannot be probed before that. So while a connected member lacks an address, this function reads
// the status again, for up to two seconds. The function does not wait if writes are impossible, because an
// announcement is a write.
base::Result<v1::GetStatusResponse> read_status_with_addresses(client::AdminClient& node,
                                                               std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  const auto is_unannounced = [](const v1::Node& member) {
    return member.healthy() && member.client_addr().empty();
  };
  while (true) {
    auto status = node.status({.timeout = timeout, .stop = {}});
    if (!status || !status->writable() || std::ranges::none_of(status->nodes(), is_unannounced) ||
        std::chrono::steady_clock::now() >= deadline) {
      return status;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

ExitCode run_doctor(CliContext& context, const std::string& data) {
  auto admin = connect_to_local_node(context, data);
  if (!admin) {
    return admin.error();
  }
  const auto status = read_status_with_addresses(*admin, context.timeout());
  if (!status) {
    return context.fail(status.error());
  }
  if (status->cluster_id().empty()) {
    print_finding(health::diagnose_non_member(status->trouble()), context.json());
    return ExitCode::refused;
  }
  const auto deadline = std::chrono::steady_clock::now() + context.timeout() / 2;
  std::vector<std::future<NodeObservation>> examinations;
  for (const v1::Node& node : status->nodes()) {
    examinations.push_back(std::async(std::launch::async, examine_node, node, std::cref(*status), deadline));
  }
  const std::vector<Finding> task_findings = fetch_task_findings(context, *admin);
  std::vector<NodeObservation> nodes;
  for (auto& examination : examinations) {
    nodes.push_back(examination.get());
  }
  if (const auto removal =
          status->writable() ? std::nullopt : health::diagnose_removal(nodes, status->node_id())) {
    print_finding(*removal, context.json());
    return ExitCode::refused;
  }
  const bool is_ca_rotating =
      std::ranges::count(task_findings, health::kRotationSubject, &Finding::subject) > 0;
  std::vector<Finding> findings = health::diagnose(nodes, status->writable(), {}, is_ca_rotating);
  if (const auto found = status->writable() ? has_admin(*admin, context.timeout() / 2) : std::nullopt) {
    findings.push_back(health::diagnose_admins(*found));
  }
  findings.insert(findings.end(), task_findings.begin(), task_findings.end());
  ExitCode code = ExitCode::done;
  for (const Finding& finding : findings) {
    print_finding(finding, context.json());
    code = finding.health == Health::wrong ? ExitCode::refused : code;
  }
  return code;
}

// Returns the node's findings about the file store. There is at least one, and the first describes the
// overall state, such as where the files are or how far a move has come.
base::Result<std::vector<Finding>> fetch_file_store_findings(client::AdminClient& node,
                                                             const client::AdminCallOptions& call) {
  const auto response = node.read<v1::GetHealthResponse>(v1::GetHealthRequest(), call);
  if (!response) {
    return std::unexpected(response.error());
  }
  if (response->nodes().empty()) {
    return std::unexpected(
        base::refused(base::Code::unavailable, "NOT_FOUNDED", "this node has not joined a cluster yet"));
  }
  std::vector<Finding> findings;
  for (const v1::Finding& finding : response->findings()) {
    if (finding.subject() == health::kFileStoreSubject) {
      findings.push_back(to_finding(finding));
    }
  }
  if (findings.empty()) {
    findings.push_back({health::kFileStoreSubject, Health::ok, "files are kept on the nodes"});
  }
  return findings;
}

struct FileStoreArgs {
  std::string data;
  bool wait = false;
};

// Prints the findings that are not in `announced` yet, and adds them to that set. `findings[0]` describes the
// move of the files. The other elements are problems, and are printed with their remedy.
//
// The status line that `progress` draws is not enough, because it shows only `findings[0]`, is cut to one
// row, and appears only on a terminal.
void announce_new_findings(Progress& progress, const std::vector<Finding>& findings,
                           std::set<std::string>& announced) {
  // A finding does not count as new if only its progress or a duration has changed.
  const std::regex changing_figure(R"([0-9]+(%| ms| chunks))");
  for (const Finding& finding : findings) {
    if (announced.insert(std::regex_replace(finding.description, changing_figure, "")).second) {
      progress.print_notice(base::escape_line("waiting: " + finding.description));
      if (&finding != &findings.front()) {
        progress.print_notice(base::escape_line("  -> " + finding.remedy));
      }
    }
  }
}

ExitCode show_file_store(CliContext& context, const FileStoreArgs& args) {
  const auto give_up_at = std::chrono::steady_clock::now() + context.timeout();
  auto admin = connect_to_local_node(context, args.data);
  if (!admin) {
    return admin.error();
  }
  Progress progress("checking the file store");
  const client::AdminCallOptions call{.timeout = context.timeout(),
                                      .stop = context.call_options(progress).stop};
  auto findings = fetch_file_store_findings(*admin, call);
  for (std::set<std::string> announced; args.wait && findings && findings->front().health != Health::ok;) {
    if (context.is_timeout_given() && std::chrono::steady_clock::now() >= give_up_at) {
      findings =
          std::unexpected(base::refused(base::Code::unavailable, "MOVE_UNFINISHED",
                                        "the move has not ended yet: " + findings->front().description));
      break;
    }
    progress.set_text(base::escape_line(findings->front().description));
    if (!context.json()) {
      announce_new_findings(progress, *findings, announced);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    findings = fetch_file_store_findings(*admin, call);
    if (!findings && (findings.error().code == base::Code::unavailable ||
                      findings.error().code == base::Code::deadline_exceeded)) {
      findings.error().message = fmt::format(
          "this node stopped responding ({}); the move is not cancelled, and you can follow it by "
          "running this command on any node that is up",
          findings.error().message);
    }
  }
  progress.end();
  if (!findings) {
    return context.fail(findings.error());
  }
  for (const Finding& finding : *findings) {
    print_finding(finding, context.json());
  }
  return std::ranges::count(*findings, Health::wrong, &Finding::health) > 0 ? ExitCode::refused
                                                                            : ExitCode::done;
}

// Returns a parser that reads the named settings file, and stores the data folder that the file names.
ValueParser configured_data_folder_into(std::string& into) {
  return [&into](const std::string& file) -> ParseStatus {
    const auto text = base::read_text_file(file);
    if (!text) {
      return std::unexpected(text.error());
    }
    const auto settings = parse_node_settings(*text);
    if (!settings) {
      return std::unexpected(fmt::format("{}, {}", file, settings.error()));
    }
    into = value_of(*settings, "data");
    return into.empty() ? std::unexpected(file + " has no `data`; name the data folder with --data instead")
                        : ParseStatus();
  };
}

}  // namespace

void add_doctor_command(Command& cluster) {
  const auto data = std::make_shared<std::string>();
  Command& command = add_command(cluster, "doctor",
                                 "Check majority, ports, disks, files, clocks, certificates, versions, "
                                 "admins, backups and deliveries, and suggest fixes",
                                 "parley cluster doctor --data /var/lib/parley");
  command.options = {data_option(*data),
                     {.name = "--config",
                      .value_name = "FILE",
                      .help = "Take the data folder from this settings file",
                      .parse = configured_data_folder_into(*data),
                      .excludes = "--data"}};
  set_handler(command, [data](CliContext& context) { return run_doctor(context, *data); });
}

void add_file_store_command(Command& cluster) {
  const auto args = std::make_shared<FileStoreArgs>();
  Command& command = add_command(cluster, "file-store",
                                 "Show where the contents of files are kept, and how far a move has come",
                                 "parley cluster file-store --wait");
  command.options = {data_option(args->data),
                     {.name = "--wait",
                      .value_name = {},
                      .help = "Wait until all files have moved to the place that the keep-files setting "
                              "names",
                      .parse = flag_into(args->wait)}};
  set_handler(command, [args](CliContext& context) { return show_file_store(context, *args); });
}

}  // namespace parley::cli
