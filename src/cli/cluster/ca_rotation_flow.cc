#include "cli/cluster/ca_rotation_flow.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <thread>
#include <utility>

#include "base/text/ascii_case.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/context/admin_socket.h"

namespace parley::cli {
namespace {

using RotationClock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kRotationPollInterval{100};
constexpr std::chrono::seconds kRotationProbeTimeout{2};
// Just after a removal or an election, the request to start a rotation can fail temporarily. The request is
// retried for this long.
constexpr std::chrono::seconds kRotationStartRetries{3};
// Advice is printed after this long without progress.
constexpr std::chrono::seconds kRotationAdviceAfter{5};

// Calls the local node through its admin socket. Connects anew for each call, because that node may restart
// during a rotation.
template <class Response>
base::Result<Response> call_rotating_node(const std::string& data, const google::protobuf::Message& request,
                                          const client::AdminCallOptions& call) {
  const std::string folder = local_data_folder(data);
  auto admin = client::AdminClient::connect(folder);
  if (!admin) {
    return std::unexpected(base::refused(base::Code::unavailable, "NO_NODE",
                                         fmt::format("the node with its data in {} is not running", folder)));
  }
  auto response = admin->read<Response>(request, call);
  if (!response && response.error().code == base::Code::unimplemented) {
    return std::unexpected(
        base::refused(base::Code::failed_precondition, "UPGRADE_UNFINISHED",
                      "this node runs a release that cannot rotate the CA; upgrade all nodes first"));
  }
  return response;
}

template <class Response>
base::Result<v1::CaRotation> rotation_of(const base::Result<Response>& response) {
  return response ? base::Result<v1::CaRotation>(response->rotation()) : std::unexpected(response.error());
}

base::Result<v1::CaRotation> query_rotation(const std::string& data, const client::AdminCallOptions& call) {
  return rotation_of(call_rotating_node<v1::GetCaRotationResponse>(data, v1::GetCaRotationRequest(), call));
}

bool is_temporary_failure(const base::Error& error) { return exit_code_of(error) == ExitCode::unavailable; }

// Returns `call` with the option to wait for a leader. Only the first call in follow_rotation() waits. Its
// later calls do not, so that the progress display can report a missing leader.
client::AdminCallOptions waiting_for_leader(client::AdminCallOptions call) {
  call.waits_for_leader = true;
  return call;
}

base::Result<v1::CaRotation> request_rotation(const std::string& data, const client::AdminCallOptions& call) {
  const auto attempt = [&data](const client::AdminCallOptions& options) {
    return rotation_of(
        call_rotating_node<v1::StartCaRotationResponse>(data, v1::StartCaRotationRequest(), options));
  };
  const auto deadline = RotationClock::now() + call.timeout;
  auto rotation = attempt(waiting_for_leader(call));
  const auto give_up_at = std::min(deadline, RotationClock::now() + kRotationStartRetries);
  while (!rotation && is_temporary_failure(rotation.error()) && !call.stop.stop_requested() &&
         RotationClock::now() < give_up_at) {
    std::this_thread::sleep_for(kRotationPollInterval);
    rotation = attempt(call);
  }
  return rotation;
}

std::string describe_rotation_phase(v1::CaRotationPhase phase) {
  switch (phase) {
    case v1::CA_ROTATION_PHASE_DISTRIBUTING:
      return "step 1 of 3: the nodes begin to trust the new CA";
    case v1::CA_ROTATION_PHASE_SWITCHING:
      return "step 2 of 3: the nodes switch to certificates from the new CA";
    case v1::CA_ROTATION_PHASE_RETIRING:
      return "step 3 of 3: the nodes delete the old CA";
    default:
      return {};
  }
}

std::string describe_rotation_delay(const base::Result<v1::CaRotation>& rotation) {
  if (!rotation) {
    return "waiting: " + describe(rotation.error());
  }
  if (rotation->waiting_for_node_ids().empty()) {
    return "waiting for the leader; its log says why";
  }
  return fmt::format(
      "waiting for node {}; start it if it is down, or see its log; if it is lost, or you do not know it, "
      "remove it with `parley cluster remove`",
      id_list(rotation->waiting_for_node_ids()));
}

// Prints each phase when it begins, and advice when the rotation makes no progress.
class RotationReporter {
 public:
  explicit RotationReporter(Progress& progress) : progress_(progress) {}

  void report(const base::Result<v1::CaRotation>& rotation) {
    if (rotation) {
      const std::string earlier = std::exchange(fingerprint_, rotation->fingerprint());
      if (!earlier.empty() && earlier != fingerprint_) {
        progress_.print_notice("a node that has the new key was removed, so the CA is replaced once more");
      }
      if (const std::string phase = describe_rotation_phase(rotation->phase());
          std::exchange(phase_, phase) != phase) {
        progress_.print_notice(phase);
      }
    }
    if (const std::string delay = describe_rotation_delay(rotation); phase_ + delay != state_) {
      state_ = phase_ + delay;
      advise_at_ = RotationClock::now() + kRotationAdviceAfter;
    } else if (RotationClock::now() >= advise_at_) {
      advise_at_ = RotationClock::time_point::max();
      progress_.print_notice(delay);
    }
  }

 private:
  Progress& progress_;
  std::string fingerprint_;
  std::string phase_;
  std::string state_;  // Changes whenever the rotation makes progress.
  RotationClock::time_point advise_at_;
};

// Starts a CA rotation unless `only_waits` is set, and shows its progress. Returns its final state once it is
// no longer in progress.
base::Result<v1::CaRotation> follow_rotation(CliContext& context, const std::string& data, bool only_waits) {
  const auto give_up_at = RotationClock::now() + context.timeout();
  Progress progress("rotating the CA");
  const client::AdminCallOptions call{.timeout = context.timeout(),
                                      .stop = context.call_options(progress).stop};
  auto rotation = only_waits ? query_rotation(data, waiting_for_leader(call)) : request_rotation(data, call);
  if (!rotation) {
    return rotation;
  }
  RotationReporter reporter(progress);
  while (rotation ? !describe_rotation_phase(rotation->phase()).empty()
                  : is_temporary_failure(rotation.error())) {
    if (call.stop.stop_requested() || (context.is_timeout_given() && RotationClock::now() >= give_up_at)) {
      return std::unexpected(base::outcome_unknown(
          base::Code::deadline_exceeded, "ROTATION_UNFINISHED",
          "the rotation has not finished yet, and the nodes continue it; follow it with `parley cluster "
          "rotate-ca --wait`"));
    }
    if (!context.json()) {
      reporter.report(rotation);
    }
    std::this_thread::sleep_for(kRotationPollInterval);
    rotation = query_rotation(data, call);
  }
  return rotation;
}

void print_rotation_result(const CliContext& context, const std::string& data,
                           const v1::CaRotation& rotation) {
  if (context.json()) {
    print_line(to_json(rotation));
    return;
  }
  if (rotation.phase() != v1::CA_ROTATION_PHASE_FINISHED) {
    print_line("no CA rotation is in progress");
    return;
  }
  print_line("the CA has been replaced, and every node refuses the old key");
  print_line(base::escape_line("the new CA has the SHA-256 hash " + rotation.fingerprint()));
  if (const auto status = call_rotating_node<v1::GetStatusResponse>(data, v1::GetStatusRequest(),
                                                                    {.timeout = kRotationProbeTimeout})) {
    print_line("these nodes have the new key; if you do not know one, remove it and rotate again:");
    for (const v1::Node& node : status->nodes()) {
      print_line(base::escape_line(fmt::format("  node {} at {}", node.id(), node.peer_addr())));
    }
  }
  print_line(
      "on each device that has the old authority.crt, delete it and install the new one from a node's TLS "
      "folder;\ndevices that reach the chat through a public certificate need no change");
}

ExitCode report_rotation_failure(const base::Error& error, bool as_json) {
  print_error(error, as_json);
  return error.outcome == base::Outcome::unknown ? ExitCode::unknown : exit_code_of(error);
}

// Checks, before node `id` is removed, that the local node can rotate the CA afterwards. Fails if the local
// node answers GetCaRotation with a permanent error, does not respond in time, or is itself node `id`.
base::Result<void> check_rotation_after_removal(const std::string& data, std::uint32_t id,
                                                std::chrono::milliseconds timeout) {
  if (const auto rotation = query_rotation(data, {.timeout = kRotationProbeTimeout});
      !rotation && !is_temporary_failure(rotation.error())) {
    return std::unexpected(rotation.error());
  }
  const auto status =
      call_rotating_node<v1::GetStatusResponse>(data, v1::GetStatusRequest(), {.timeout = timeout});
  if (!status) {
    return std::unexpected(status.error());
  }
  if (status->node_id() == id) {
    return std::unexpected(base::refused(
        base::Code::failed_precondition, "REMOVING_LOCAL_NODE",
        "the node that is removed must not create the new CA; run this command on another machine"));
  }
  return {};
}

// Returns true if a rotation is in progress that will shut out a node that has just been removed. The node is
// shut out even if it already has the new key, because the leader then begins a second rotation instead of
// finishing the first.
bool will_rotation_shut_out_removed_node(const std::string& data) {
  const auto give_up_at = RotationClock::now() + kRotationProbeTimeout;
  while (RotationClock::now() < give_up_at) {
    const auto rotation = query_rotation(data, {.timeout = kRotationProbeTimeout});
    if (!rotation) {
      return false;
    }
    // If every member has completed the last phase, the leader may have decided to finish the rotation. If
    // that decision came before the removal, no second rotation follows. So poll until the status shows what
    // the leader has decided.
    if (rotation->phase() != v1::CA_ROTATION_PHASE_RETIRING || !rotation->waiting_for_node_ids().empty()) {
      return !describe_rotation_phase(rotation->phase()).empty();
    }
    std::this_thread::sleep_for(kRotationPollInterval);
  }
  return false;
}

bool operator_wants_rotation(std::uint32_t id) {
  const std::string question = fmt::format(
      "The machine of node {} still has the CA's key, and could join again. Replacing the CA prevents that,\n"
      "but devices that have authority.crt installed then need the new one. Replace the CA now? [y/N] ",
      id);
  std::string line;
  if (std::fputs(question.c_str(), stderr) < 0 || !std::getline(std::cin, line)) {
    return false;
  }
  const std::string answer = base::to_lower_ascii(base::trimmed(line));
  return answer == "y" || answer == "yes";
}

ExitCode rotate_after_removal(CliContext& context, const std::string& data) {
  const auto rotation = follow_rotation(context, data, false);
  if (rotation) {
    print_rotation_result(context, data, *rotation);
    return ExitCode::done;
  }
  base::Error error = rotation.error();
  error.message.insert(0, "the node was removed, but `parley cluster rotate-ca` is still needed: ");
  return report_rotation_failure(error, context.json());
}

}  // namespace

ExitCode rotate_ca(CliContext& context, const std::string& data, bool only_waits) {
  if (const auto admin = connect_to_local_node(context, data); !admin) {
    return admin.error();
  }
  const auto rotation = follow_rotation(context, data, only_waits);
  if (!rotation) {
    return report_rotation_failure(rotation.error(), context.json());
  }
  print_rotation_result(context, data, *rotation);
  return ExitCode::done;
}

ExitCode remove_and_offer_rotation(CliContext& context, const std::string& data, std::uint32_t id,
                                   CaChoice choice, const std::function<ExitCode()>& remove) {
  if (choice == CaChoice::keep) {
    return remove();
  }
  // Before removing the node, check that a rotation will be possible afterwards. The check cannot come later,
  // because it asks the local node, and the local node exits if it is the node being removed.
  const auto possible = check_rotation_after_removal(
      data, id, choice == CaChoice::rotate ? context.timeout() : kRotationProbeTimeout);
  if (choice == CaChoice::rotate && !possible) {
    return context.fail(possible.error());
  }
  if (const ExitCode removed = remove(); removed != ExitCode::done) {
    return removed;
  }
  if (choice == CaChoice::rotate) {
    return rotate_after_removal(context, data);
  }
  if (possible && will_rotation_shut_out_removed_node(data)) {
    print_warning(
        "CA_NOT_ROTATED",
        fmt::format("the machine of node {} is shut out once the CA rotation that is in progress has "
                    "finished; if that machine has the new key, the cluster replaces the CA a second "
                    "time by itself; follow this with `parley cluster rotate-ca --wait`",
                    id),
        context.json());
    return ExitCode::done;
  }
  const bool is_interactive = !context.json() && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
  const bool may_be_possible = possible || is_temporary_failure(possible.error());
  if (may_be_possible && is_interactive && operator_wants_rotation(id)) {
    (void)rotate_after_removal(context, data);
  } else if (may_be_possible || possible.error().reason == "REMOVING_LOCAL_NODE") {
    print_warning("CA_NOT_ROTATED",
                  fmt::format("the machine of node {} still has the CA's key; to shut it out, run `parley "
                              "cluster rotate-ca` on a remaining node",
                              id),
                  context.json());
  }
  return ExitCode::done;
}

}  // namespace parley::cli
