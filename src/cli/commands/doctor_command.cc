// The `cluster doctor` command: probes the ports, /metrics and /readyz of all nodes in parallel, which needs
// no login, and prints the resulting diagnosis. The findings about background tasks come from the local node.
// The `cluster file-store` command prints only that node's findings about the file store.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <future>
#include <memory>
#include <regex>
#include <set>
#include <thread>

#include "base/limits.h"
#include "base/os/read_file.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/examine_nodes.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/context/node_settings.h"
#include "health/diagnosis.h"
#include "health/task_diagnosis.h"

namespace parley::cli {
namespace {

using health::Finding;
using health::Health;
using health::NodeObservation;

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
base::Result<std::vector<Finding>> fetch_task_findings(const CliContext& context, client::AdminClient& node) {
  const auto response =
      node.read<v1::GetHealthResponse>(v1::GetHealthRequest(), {.timeout = context.timeout(), .stop = {}});
  std::vector<Finding> findings;
  if (!response) {
    if (response.error().code == base::Code::unimplemented) {
      return findings;
    }
    return std::unexpected(response.error());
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

// What `doctor` has observed of the cluster.
struct Examination {
  v1::GetStatusResponse status;          // The local node's status.
  std::vector<NodeObservation> nodes{};  // Empty if the local node is not a member of a cluster.
  base::Result<std::vector<Finding>> task_findings{};
};

base::Result<Examination> examine_cluster(const CliContext& context, client::AdminClient& admin) {
  const auto status = read_status_with_addresses(admin, context.timeout());
  if (!status) {
    return std::unexpected(status.error());
  }
  if (status->cluster_id().empty()) {
    return Examination{*status};
  }
  const auto deadline = std::chrono::steady_clock::now() + context.timeout() / 2;
  auto nodes = std::async(std::launch::async, examine_nodes, std::cref(*status), deadline);
  auto task_findings = fetch_task_findings(context, admin);
  return Examination{*status, nodes.get(), std::move(task_findings)};
}

// The local node reports a member as healthy for about a second after that member has stopped. So if members
// are reported as healthy but did not respond to the probes, this function waits up to two seconds for the
// status to change. Returns true if any of them is then reported as unhealthy, so that `nodes` is out of
// date.
bool wait_for_lost_contact(const CliContext& context, client::AdminClient& admin,
                           const std::vector<NodeObservation>& nodes) {
  std::set<std::uint32_t> suspects;
  for (const NodeObservation& node : nodes) {
    if (node.is_in_contact && !node.report && !node.closed_ports.empty()) {
      suspects.insert(node.id);
    }
  }
  const std::size_t initial_count = suspects.size();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  while (!suspects.empty() && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    const auto status = admin.status({.timeout = context.timeout(), .stop = {}});
    if (!status) {
      break;
    }
    for (const v1::Node& member : status->nodes()) {
      if (!member.healthy()) {
        suspects.erase(member.id());
      }
    }
  }
  return suspects.size() < initial_count;
}

ExitCode run_doctor(CliContext& context, const std::string& data) {
  auto admin = connect_to_local_node(context, data);
  if (!admin) {
    return admin.error();
  }
  auto examination = examine_cluster(context, *admin);
  if (examination && wait_for_lost_contact(context, *admin, examination->nodes)) {
    examination = examine_cluster(context, *admin);
  }
  if (!examination) {
    return context.fail(examination.error());
  }
  const auto& [status, nodes, fetched_task_findings] = *examination;
  if (!fetched_task_findings) {
    print_warning(
        "TASKS_NOT_CHECKED",
        "backups and the public certificate were not checked: " + fetched_task_findings.error().message,
        context.json());
  }
  const std::vector<Finding> task_findings = fetched_task_findings.value_or(std::vector<Finding>());
  if (status.cluster_id().empty()) {
    print_finding(health::diagnose_non_member(status.trouble()), context.json());
    return ExitCode::refused;
  }
  if (const auto removal =
          status.writable() ? std::nullopt : health::diagnose_removal(nodes, status.node_id())) {
    print_finding(*removal, context.json());
    return ExitCode::refused;
  }
  const bool is_ca_rotating =
      std::ranges::count(task_findings, health::kRotationSubject, &Finding::subject) > 0;
  std::vector<Finding> findings = health::diagnose(nodes, status.writable(), {}, is_ca_rotating);
  if (const auto found = status.writable() ? has_admin(*admin, context.timeout() / 2) : std::nullopt) {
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
