// The `cluster may-restart` command: tells whether the node on this machine may restart now, or waits until
// it may.
#include <fcntl.h>
#include <fmt/format.h>

#include <cerrno>
#include <filesystem>
#include <future>
#include <memory>

#include "base/os/file_descriptor.h"
#include "base/text/ascii.h"
#include "base/text/terminal_escaping.h"
#include "base/threads/interruptible_sleep.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "health/node_probe.h"
#include "health/restart_check.h"

namespace parley::cli {
namespace {

constexpr std::chrono::milliseconds kRestartPollInterval{500};
constexpr std::chrono::milliseconds kRestartProbeTimeout{2'000};
// The node waits up to 2 seconds for its peers before it responds. This timeout must be longer than that
// wait. Otherwise, the call would time out before the node could report the state of its peers.
constexpr std::chrono::milliseconds kRestartCallTimeout{8'000};

struct MayRestartArgs {
  std::string data;
  bool wait = false;
};

struct RestartAnswer {
  health::RestartVerdict verdict;
  bool is_running = true;
};

enum class FolderUse : std::uint8_t { not_a_node, stopped, in_use };

// Tests the lock that a running node holds on its log, without taking it.
FolderUse find_folder_use(const std::string& data) {
  if (std::error_code error; !std::filesystem::is_directory(data + "/log", error)) {
    return FolderUse::not_a_node;
  }
  const base::FileDescriptor file(::open((data + "/log/lock").c_str(), O_RDONLY | O_CLOEXEC));
  if (file.fd() < 0) {
    return errno == ENOENT ? FolderUse::stopped : FolderUse::in_use;
  }
  struct ::flock lock{};
  lock.l_type = F_WRLCK;
  const bool is_free = ::fcntl(file.fd(), F_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
  return is_free ? FolderUse::stopped : FolderUse::in_use;
}

health::NodeObservation probe_member(const v1::Node& node, const v1::GetStatusResponse& status) {
  const health::NodeAddresses addresses{node.client_addr(), node.peer_addr(), node.http_addr()};
  health::NodeObservation observation{.id = node.id(), .is_voter = node.suffrage() == v1::SUFFRAGE_VOTER};
  if (node.id() == status.node_id() || !addresses.hides_client_port()) {
    observation.report = health::probe_node(addresses, status.cluster_id(),
                                            std::chrono::steady_clock::now() + kRestartProbeTimeout);
  }
  if (!observation.report && !addresses.client.empty()) {
    observation.closed_ports.push_back("--client " + addresses.client);
  }
  return observation;
}

// Decides whether a node of an older release may restart. Such a node lacks the CheckRestart call, so the
// command probes the members itself. It need not check for a running scheduled backup or CA rotation, because
// such a node takes part in neither.
base::Result<RestartAnswer> check_older_node(client::AdminClient& admin,
                                             const client::AdminCallOptions& call) {
  const auto status = admin.status(call);
  if (!status) {
    return std::unexpected(status.error());
  }
  std::vector<std::future<health::NodeObservation>> probes;
  for (const v1::Node& node : status->nodes()) {
    probes.push_back(std::async(std::launch::async, [&] { return probe_member(node, *status); }));
  }
  health::RestartSituation situation{.self = status->node_id(),
                                     .is_leader = status->role() == v1::ROLE_LEADER,
                                     .commit_index = status->commit_index()};
  for (auto& probe : probes) {
    situation.nodes.push_back(probe.get());
  }
  return RestartAnswer{.verdict = status->cluster_id().empty() ? health::RestartVerdict()
                                                               : health::check_restart(situation)};
}

// Asks the node with the data folder `data` whether it may restart. Returns nullopt if `data` is not a node's
// folder. Also returns nullopt if a connection error, such as a missing permission, leaves it unknown whether
// the node is running. Connects anew on each call, because the node may stop or start while the command
// waits.
std::optional<base::Result<RestartAnswer>> ask_local_node(const std::string& data,
                                                          const std::stop_token& stop) {
  auto admin = client::AdminClient::connect(data);
  if (!admin) {
    const FolderUse use = find_folder_use(data);
    if ((admin.error() != ENOENT && admin.error() != ECONNREFUSED) || use == FolderUse::not_a_node) {
      return std::nullopt;
    }
    if (use == FolderUse::stopped) {
      return RestartAnswer{.is_running = false};
    }
    return std::unexpected(base::refused(
        base::Code::unavailable, "NO_NODE",
        fmt::format("the node with its data in {} is starting or stopping, or has no admin socket", data)));
  }
  const client::AdminCallOptions call{.timeout = kRestartCallTimeout, .stop = stop};
  auto response = admin->read<v1::CheckRestartResponse>(v1::CheckRestartRequest(), call);
  if (!response && response.error().code == base::Code::deadline_exceeded) {
    response.error().message =
        "the node on this machine did not respond, so it is unknown whether the node may restart; check its "
        "log";
  }
  if (!response) {
    return response.error().code == base::Code::unimplemented ? check_older_node(*admin, call)
                                                              : std::unexpected(response.error());
  }
  return RestartAnswer{.verdict = {.obstacles = {response->obstacles().begin(), response->obstacles().end()},
                                   .interrupts_chat = response->interrupts_chat()}};
}

ExitCode print_restart_answer(const CliContext& context, const RestartAnswer& answer) {
  const auto& obstacles = answer.verdict.obstacles;
  if (context.json()) {
    v1::CheckRestartResponse response;
    response.set_may_restart(obstacles.empty());
    response.mutable_obstacles()->Add(obstacles.begin(), obstacles.end());
    response.set_interrupts_chat(answer.verdict.interrupts_chat);
    print_line(to_json(response));
  } else if (!obstacles.empty()) {
    print_line("no, this node must not restart now:");
    for (const std::string& obstacle : obstacles) {
      print_line("  " + base::escape_line(obstacle));
    }
  } else if (!answer.is_running) {
    print_line("yes, this node may restart: it is not running");
  } else if (answer.verdict.interrupts_chat) {
    print_line(
        "yes, this node may restart, but the chat pauses until it is back, because the cluster has fewer "
        "than three voters");
  } else {
    print_line("yes, this node may restart now");
  }
  return obstacles.empty() ? ExitCode::done : ExitCode::refused;
}

// Prints a warning for each other voter that does not respond. With five or more voters, a node may restart
// while another voter is down. The operator should know about that voter, because it may have failed to come
// back from the previous restart.
void warn_about_silent_voters(const CliContext& context, const std::string& data,
                              const std::stop_token& stop) {
  auto admin = client::AdminClient::connect(data);
  if (!admin) {
    return;
  }
  const auto status = admin->status({.timeout = kRestartProbeTimeout, .stop = stop});
  if (!status) {
    return;
  }
  for (const v1::Node& node : status->nodes()) {
    if (node.id() != status->node_id() && node.suffrage() == v1::SUFFRAGE_VOTER && !node.healthy()) {
      print_warning(
          "VOTER_DOWN",
          fmt::format("node {} does not respond; it is safer to bring that node back first", node.id()),
          context.json());
    }
  }
}

// Returns the lines that say what the command is waiting for, or an empty string if the wait is over. The
// result is safe to print on a terminal.
std::string reason_to_wait(const base::Result<RestartAnswer>& answer) {
  if (!answer) {
    return exit_code_of(answer.error()) == ExitCode::unavailable ? base::escape_line(answer.error().message)
                                                                 : "";
  }
  std::string lines;
  for (const std::string& obstacle : answer->verdict.obstacles) {
    lines += (lines.empty() ? "" : "\n  ") + base::escape_line(obstacle);
  }
  return lines;
}

// Compares two reasons without their numbers, so that a shrinking lag is not announced again and again.
bool is_same_reason(std::string one, std::string other) {
  std::erase_if(one, base::is_ascii_digit);
  std::erase_if(other, base::is_ascii_digit);
  return one == other;
}

ExitCode run_may_restart(CliContext& context, const MayRestartArgs& args) {
  const auto give_up_at = std::chrono::steady_clock::now() + context.timeout();
  Progress progress("checking the other nodes");
  const std::stop_token stop = context.call_options(progress).stop;
  const std::string data = local_data_folder(args.data);
  auto answer = ask_local_node(data, stop);
  for (std::string announced; args.wait && answer && !stop.stop_requested();) {
    const std::string reason = reason_to_wait(*answer);
    if (reason.empty() || (context.is_timeout_given() && std::chrono::steady_clock::now() >= give_up_at)) {
      break;
    }
    if (!context.json() && !is_same_reason(std::exchange(announced, reason), reason)) {
      progress.print_notice("waiting: " + reason);
    }
    base::sleep_unless_stopped(kRestartPollInterval, stop);
    answer = ask_local_node(data, stop);
  }
  progress.end();
  if (!answer) {
    // No node could be reached through the admin socket in `data`. Connect once more with
    // connect_to_local_node(), because that function prints why the connection fails.
    const auto admin = connect_to_local_node(context, data);
    return admin
               ? context.fail(base::refused(base::Code::unavailable, "NO_NODE", "the node has just started"))
               : admin.error();
  }
  if (*answer && (*answer)->verdict.obstacles.empty()) {
    warn_about_silent_voters(context, data, stop);
  }
  return *answer ? print_restart_answer(context, **answer) : context.fail(answer->error());
}

}  // namespace

void add_may_restart_command(Command& cluster) {
  const auto args = std::make_shared<MayRestartArgs>();
  Command& command = add_command(
      cluster, "may-restart",
      "Check whether this machine's node may restart now; exits with 0 for yes, 1 for no, 3 if unknown",
      "parley cluster may-restart --wait && systemctl restart parleyd");
  command.options = {{.name = "--wait",
                      .value_name = {},
                      .help = "Wait until the node may restart, without a limit unless --timeout is given",
                      .parse = flag_into(args->wait)},
                     data_option(args->data)};
  set_handler(command, [args](CliContext& context) { return run_may_restart(context, *args); });
}

}  // namespace parley::cli
