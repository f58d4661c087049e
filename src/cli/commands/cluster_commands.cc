// The `cluster` command and its subcommands status, verify, add, remove, replace and transfer.

#include <fmt/format.h>

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <string_view>
#include <variant>

#include "base/node_id_limit.h"
#include "base/text/shell_quoting.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/ca_rotation_flow.h"
#include "cli/cluster/cluster_status.h"
#include "cli/cluster/verify_report.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/context/node_settings.h"
#include "client/admin_client.h"

namespace parley::cli {
namespace {

constexpr std::chrono::milliseconds kNodeStatusTimeout{1'500};

// The parsed arguments of all commands in this file. The commands share ownership of one instance.
struct ClusterArgs {
  std::string data;  // The value of --data, or empty if it was not given.
  std::uint64_t id = 0;
  std::string address;
  bool force = false;
  bool rotates_ca = false;
  bool keeps_ca = false;
};
using ClusterArgsPtr = std::shared_ptr<ClusterArgs>;

// Sends an admin operation to the local node. On success, prints the line that `format_response` returns.
// Prints `unfinished_text` if the node started the operation but did not see it finish. With --json, the
// response or the error is printed instead of these texts.
template <class Response>
ExitCode run_admin_operation(
    CliContext& context, const ClusterArgs& args, const std::string& progress_text,
    const google::protobuf::Message& request,
    const std::function<std::string(const Response&)>& format_response,
    const std::string& unfinished_text = "the operation was started, but this node did not see it finish") {
  auto admin = connect_to_local_node(context, args.data);
  if (!admin) {
    return admin.error();
  }
  Progress progress(progress_text);
  const auto outcome = admin->run_operation<Response>(
      request,
      {.timeout = context.timeout(), .stop = context.call_options(progress).stop, .waits_for_leader = true});
  progress.end();
  constexpr std::string_view kAdvice = "run `parley cluster status` to see whether the change was made";
  const auto* const unknown = std::get_if<client::Unknown>(&outcome);
  if (unknown != nullptr && unknown->error.reason == "END_NOT_SEEN" && !context.json()) {
    print_diagnostic(fmt::format("outcome unknown: {}; {}", unfinished_text, kAdvice));
    return ExitCode::unknown;
  }
  return context.finish_write(
      outcome, [&format_response](const Response& response) { print_line(format_response(response)); },
      kAdvice);
}

ExitCode add_node(CliContext& context, const ClusterArgs& args) {
  v1::AddNodeRequest request;
  request.set_node_id(static_cast<std::uint32_t>(args.id));
  request.set_peer_addr(args.address);
  return run_admin_operation<v1::AddNodeResponse>(context, args, fmt::format("adding node {}", args.id),
                                                  request, [&args](const v1::AddNodeResponse&) {
                                                    return fmt::format(
                                                        "added node {}; it becomes a voter once it has "
                                                        "caught up and the cluster has at least three nodes",
                                                        args.id);
                                                  });
}

std::string describe_remaining_voters(const v1::RemoveNodeResponse& response) {
  const std::string voters =
      response.voters() == 1 ? "1 voter remains" : fmt::format("{} voters remain", response.voters());
  return response.may_fail() == 0 ? voters + ", so the cluster cannot tolerate a failure"
                                  : fmt::format("{}, of which {} can fail", voters, response.may_fail());
}

ExitCode send_removal(CliContext& context, const ClusterArgs& args) {
  v1::RemoveNodeRequest request;
  request.set_node_id(static_cast<std::uint32_t>(args.id));
  request.set_force(args.force);
  return run_admin_operation<v1::RemoveNodeResponse>(
      context, args, fmt::format("removing node {}", args.id), request,
      [&args](const v1::RemoveNodeResponse& response) {
        return fmt::format("removed node {}; {}", args.id, describe_remaining_voters(response));
      });
}

ExitCode remove_node(CliContext& context, const ClusterArgs& args) {
  if (args.rotates_ca && args.keeps_ca) {
    return context.fail_usage("--rotate-ca and --keep-ca cannot be used together");
  }
  const CaChoice without_rotation = args.keeps_ca ? CaChoice::keep : CaChoice::undecided;
  return remove_and_offer_rotation(context, args.data, static_cast<std::uint32_t>(args.id),
                                   args.rotates_ca ? CaChoice::rotate : without_rotation,
                                   [&context, &args] { return send_removal(context, args); });
}

ExitCode replace_node(CliContext& context, const ClusterArgs& args) {
  v1::ReplaceNodeRequest request;
  request.set_node_id(static_cast<std::uint32_t>(args.id));
  request.set_force(args.force);
  return run_admin_operation<v1::ReplaceNodeResponse>(
      context, args, fmt::format("replacing node {}", args.id), request,
      [&args](const v1::ReplaceNodeResponse&) {
        return fmt::format(
            "node {0} can now be replaced: start the new node with --id {0}, --join and an empty --data "
            "folder\n"
            "keep the old node stopped, because it can rejoin until the new node has joined\n"
            "for a command that sets up and starts the new node, run `parley cluster invite --id {0}` here",
            args.id);
      });
}

ExitCode transfer_leadership(CliContext& context, const ClusterArgs& args) {
  v1::TransferLeadershipRequest request;
  request.set_node_id(static_cast<std::uint32_t>(args.id));
  return run_admin_operation<v1::TransferLeadershipResponse>(
      context, args, "transferring leadership", request,
      [](const v1::TransferLeadershipResponse& response) {
        return fmt::format("node {} is now the leader", response.leader_id());
      },
      args.id == 0
          ? "this node did not see another node become the leader in time"
          : fmt::format("node {} was not seen to become the leader in time, and may be down", args.id));
}

// Returns true if the node is running and has not finished checking its files. A node counts as running if it
// responded either to the file check (`node`) or to the comparison of state hashes (`states`). The second
// case covers a node whose disk hangs, which may not respond to the file check.
bool is_still_checking_files(const v1::NodeFiles& node, const v1::VerifyNodesResponse& states) {
  return !node.finished() && std::ranges::any_of(states.nodes(), [&node](const v1::ComparedNode& state) {
    return state.node_id() == node.node_id() && (!node.silent() || state.likeness() != v1::LIKENESS_SILENT);
  });
}

// Polls the local node until every running node has checked all its chunks. The loop needs no sleep, because
// the local node delays each response while a check is unfinished. Fails if the first node that is still
// checking makes no progress for three times `call.timeout`. Returns an empty response if the local node's
// release cannot verify files.
base::Result<v1::VerifyFilesResponse> verify_files(client::AdminClient& admin,
                                                   const client::AdminCallOptions& call,
                                                   const v1::VerifyNodesResponse& states,
                                                   Progress& progress) {
  using Clock = std::chrono::steady_clock;
  v1::VerifyFilesRequest request;
  request.set_position(states.position());
  std::string last_progress;
  for (Clock::time_point last_progress_at = Clock::now();;) {
    auto response = admin.read<v1::VerifyFilesResponse>(request, call);
    if (!response) {
      const bool is_older_release = response.error().code == base::Code::unimplemented;
      return is_older_release ? v1::VerifyFilesResponse() : response;
    }
    const auto busy = std::ranges::find_if(
        response->nodes(), [&states](const auto& node) { return is_still_checking_files(node, states); });
    if (busy == response->nodes().end()) {
      return response;
    }
    if (const std::string current_progress = busy->SerializeAsString();
        std::exchange(last_progress, current_progress) != current_progress) {
      last_progress_at = Clock::now();
    } else if (Clock::now() - last_progress_at > 3 * call.timeout) {
      // The node's disk probably hangs, or the node cannot read its state.
      return std::unexpected(base::refused(
          base::Code::unavailable, "FILES_NOT_READ",
          fmt::format("node {} has stopped making progress in checking its files; check its disk and its log",
                      busy->node_id())));
    }
    progress.set_text(
        fmt::format("node {} is checking its files: {} chunks", busy->node_id(), busy->chunks()));
  }
}

ExitCode verify_cluster(CliContext& context, const ClusterArgs& args) {
  auto admin = connect_to_local_node(context, args.data);
  if (!admin) {
    return admin.error();
  }
  Progress progress("comparing the nodes' states");
  const client::AdminCallOptions call{
      .timeout = context.timeout(), .stop = context.call_options(progress).stop, .waits_for_leader = true};
  const auto outcome = admin->run_operation<v1::VerifyNodesResponse>(v1::VerifyNodesRequest(), call);
  const auto* const done = std::get_if<client::Done<v1::VerifyNodesResponse>>(&outcome);
  const auto files =
      done != nullptr ? verify_files(*admin, call, done->response, progress) : v1::VerifyFilesResponse();
  progress.end();
  if (done == nullptr) {
    return context.finish_write(outcome, [](const auto&) {});
  }
  const v1::VerifyFilesResponse file_results = files.value_or(v1::VerifyFilesResponse());
  if (std::string json = to_json(done->response); context.json()) {
    print_line(file_results.nodes().empty()
                   ? json
                   : json.insert(json.size() - 1, R"(,"files":)" + to_json(file_results)));
  } else {
    std::ranges::for_each(format_verify_table(done->response), print_line);
    std::ranges::for_each(format_verify_table(file_results), print_line);
  }
  if (std::ranges::any_of(file_results.nodes(), [](const auto& node) { return node.lacking() > 0; })) {
    return ExitCode::refused;
  }
  if (const ExitCode verdict = exit_code_of(done->response); verdict != ExitCode::done) {
    return verdict;
  }
  return files ? ExitCode::done : context.fail(files.error());
}

// Implements `cluster status --data`. The local node is queried through its admin socket, which needs no
// login. The other nodes are queried only if the profile has a session.
ExitCode show_status_via_admin_socket(CliContext& context, const ClusterArgs& args) {
  auto admin = connect_to_local_node(context, args.data);
  if (!admin) {
    return admin.error();
  }
  const client::ClientOptions options = context.client_options();
  const bool queries_others = !context.json() && !options.token.empty();
  Progress progress("waiting for a response");
  const auto response =
      admin->status({.timeout = context.timeout(), .stop = context.call_options(progress).stop});
  if (!response) {
    progress.end();
    return context.fail(response.error());
  }
  StatusByNode statuses{{response->node_id(), *response}};
  if (queries_others) {
    progress.set_text("querying the other nodes");
    statuses =
        query_all_nodes(*response, options, kNodeStatusTimeout, progress.interrupt_handler().stop_token());
  }
  progress.end();
  if (context.interrupt_signal() != 0) {
    return ExitCode::unavailable;
  }
  if (context.json()) {
    print_line(to_json(*response));
    return ExitCode::done;
  }
  for (const std::string& line : format_status_table(*response, statuses, queries_others)) {
    print_line(line);
  }
  return ExitCode::done;
}

// The profile's session or CA certificate can be out of date, for example after a CA rotation. On a node's
// machine, this function tells the user about the admin socket, which needs neither.
void suggest_admin_socket(const CliContext& context) {
  const std::string folder = find_installed_data_folder();
  if (!folder.empty() && !context.json() && context.interrupt_signal() == 0) {
    print_diagnostic("to query the node on this machine without a login, run parley cluster status --data " +
                     base::quote_for_shell_if_needed(folder));
  }
}

ExitCode show_status(CliContext& context) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  v1::GetStatusResponse first;
  StatusByNode statuses;
  {
    Progress progress("waiting for a response");
    const auto response = context.client().get_status({}, context.call_options(progress));
    if (!response) {
      progress.end();
      const ExitCode code = context.fail(response.error());
      suggest_admin_socket(context);
      return code;
    }
    first = *response;
    if (!context.json()) {
      progress.set_text("querying the other nodes");
      statuses = query_all_nodes(first, context.client_options(), kNodeStatusTimeout,
                                 progress.interrupt_handler().stop_token());
    }
    if (context.interrupt_signal() != 0) {
      return ExitCode::unavailable;
    }
  }
  if (context.json()) {
    print_line(to_json(first));
  } else {
    for (const std::string& line : format_status_table(first, statuses, true)) {
      print_line(line);
    }
  }
  return ExitCode::done;
}

Argument node_id_argument(const ClusterArgsPtr& args, Arity arity, const std::string& help) {
  return {
      .name = "ID", .arity = arity, .help = help, .parse = [args](const std::string& value) -> ParseStatus {
        if (const ParseStatus parsed = count_into(args->id)(value); !parsed) {
          return parsed;
        }
        return args->id <= base::kMaxNodeId
                   ? ParseStatus()
                   : std::unexpected(fmt::format("{} exceeds the maximum of {}", args->id, base::kMaxNodeId));
      }};
}

std::function<ExitCode(CliContext&)> bind_args(ExitCode (*command)(CliContext&, const ClusterArgs&),
                                               const ClusterArgsPtr& args) {
  return [command, args](CliContext& context) { return command(context, *args); };
}

void add_remove_command(Command& cluster, const ClusterArgsPtr& args) {
  Command& removing =
      add_command(cluster, "remove",
                  "Permanently remove a node, and show how many failures the cluster can still tolerate",
                  "parley cluster remove 3");
  removing.arguments = {node_id_argument(args, Arity::one, "The id of the node to remove")};
  removing.options = {
      {.name = "--force",
       .value_name = {},
       .help = "Remove the node even if one more failure would then stop the cluster, or files could be lost",
       .parse = flag_into(args->force)},
      {.name = "--rotate-ca",
       .value_name = {},
       .help = "Afterwards replace the cluster's CA, so that the removed machine cannot join again",
       .parse = flag_into(args->rotates_ca)},
      {.name = "--keep-ca",
       .value_name = {},
       .help = "Do not offer to replace the cluster's CA",
       .parse = flag_into(args->keeps_ca)},
      data_option(args->data)};
  set_handler(removing, bind_args(remove_node, args));
}

}  // namespace

void add_cluster_commands(Command& program) {
  const auto args = std::make_shared<ClusterArgs>();
  Command& cluster =
      add_command(program, "cluster", "Inspect, change and back up the cluster", "parley cluster status");
  const Option data = data_option(args->data);
  Command& status_command = add_command(
      cluster, "status", "Show each node's role, its position in the log, and whether it accepts writes",
      "parley cluster status --json");
  status_command.options = {{.name = data.name,
                             .value_name = data.value_name,
                             .help = "Query the local node with this data folder; no login is needed",
                             .parse = data.parse}};
  set_handler(status_command, [args](CliContext& context) {
    return args->data.empty() ? show_status(context) : show_status_via_admin_socket(context, *args);
  });
  Command& verifying = add_command(
      cluster, "verify", "Check that all nodes have the same state and all files", "parley cluster verify");
  verifying.options = {data};
  set_handler(verifying, bind_args(verify_cluster, args));
  Command& adding = add_command(cluster, "add", "Add a new node, which must be running and have no data yet",
                                "parley cluster add 4 192.0.2.4:7701");
  adding.arguments = {node_id_argument(args, Arity::one, "The new node's --id"),
                      {.name = "HOST:PORT",
                       .arity = Arity::one,
                       .help = "The new node's --peer address, at which the other nodes reach it",
                       .parse = [args](const std::string& value) -> ParseStatus {
                         std::vector<std::string> addresses;
                         if (const ParseStatus parsed = addresses_into(addresses)(value); !parsed) {
                           return parsed;
                         }
                         args->address = value;
                         return addresses.size() == 1 ? ParseStatus()
                                                      : std::unexpected("expected exactly one address");
                       }}};
  adding.options = {data};
  set_handler(adding, bind_args(add_node, args));
  add_remove_command(cluster, args);
  Command& replacing =
      add_command(cluster, "replace", "Demote a lost node to a learner, to prepare for replacing it",
                  "parley cluster replace 3");
  replacing.arguments = {node_id_argument(args, Arity::one, "The id of the node to replace")};
  replacing.options = {{.name = "--force",
                        .value_name = {},
                        .help = "Replace the node even if no other node has all files",
                        .parse = flag_into(args->force)},
                       data};
  set_handler(replacing, bind_args(replace_node, args));
  Command& handing_over =
      add_command(cluster, "transfer", "Transfer leadership to another node", "parley cluster transfer 2");
  handing_over.arguments = {
      node_id_argument(args, Arity::optional, "The id of the new leader (default: the most suitable node)")};
  handing_over.options = {data};
  set_handler(handing_over, bind_args(transfer_leadership, args));
  add_cluster_invite_command(cluster);
  add_doctor_command(cluster);
  add_may_restart_command(cluster);
  add_file_store_command(cluster);
  add_backup_command(cluster);
  add_scheduled_backup_commands(cluster);
  add_cluster_export_command(cluster);
  add_tls_commands(cluster);
}

}  // namespace parley::cli
