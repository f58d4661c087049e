// The `cluster` command and its subcommands status, verify, add, remove, replace and transfer.

#include <fmt/format.h>

#include <chrono>
#include <expected>
#include <functional>
#include <memory>

#include "cli/args/value_parsers.h"
#include "cli/cluster/cluster_status.h"
#include "cli/cluster/verify_report.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/terminal/terminal_escaping.h"
#include "client/admin_client.h"

namespace parley::cli {
namespace {

constexpr std::chrono::milliseconds kLongestAnswer{1'500};
constexpr std::uint64_t kMaxNodeId = 1'000'000;  // The same limit as for parleyd --id.

// The parsed arguments of all commands in this file. The commands share ownership of one instance.
struct Typed {
  std::string data;  // The data folder. Empty means parleyd's default.
  std::uint64_t id = 0;
  std::string address;
  bool force = false;
};
using TypedPtr = std::shared_ptr<Typed>;

// Sends an admin operation to the local node. On success, prints the line that `format_response` returns.
template <class Answer>
ExitCode order(Session& session, const Typed& typed, const std::string& what,
               const google::protobuf::Message& request,
               const std::function<std::string(const Answer&)>& tell) {
  auto admin = connect_to_local_node(session, typed.data);
  if (!admin) {
    return admin.error();
  }
  Progress progress(what);
  const auto outcome =
      admin->write<Answer>(request, {.timeout = session.timeout(), .stop = session.call(progress).stop});
  progress.end();
  return session.finish(outcome, [&tell](const Answer& answer) { print_line(tell(answer)); });
}

ExitCode add(Session& session, const Typed& typed) {
  v1::AddNodeRequest request;
  request.set_node_id(static_cast<std::uint32_t>(typed.id));
  request.set_peer_addr(typed.address);
  return order<v1::AddNodeResponse>(
      session, typed, fmt::format("adding node {}", typed.id), request, [&typed](const v1::AddNodeResponse&) {
        return fmt::format("node {} is a member now, and votes as soon as it has caught up", typed.id);
      });
}

std::string rest(const v1::RemoveNodeResponse& left) {
  const std::string voters = left.voters() == 1 ? "1 node that votes is left"
                                                : fmt::format("{} nodes that vote are left", left.voters());
  return left.may_fail() == 0 ? voters + ", and none of them may fail"
                              : fmt::format("{}, and {} of them may fail", voters, left.may_fail());
}

ExitCode remove(Session& session, const Typed& typed) {
  v1::RemoveNodeRequest request;
  request.set_node_id(static_cast<std::uint32_t>(typed.id));
  request.set_force(typed.force);
  return order<v1::RemoveNodeResponse>(session, typed, fmt::format("removing node {}", typed.id), request,
                                       [&typed](const v1::RemoveNodeResponse& answer) {
                                         return fmt::format("node {} is removed; {}", typed.id, rest(answer));
                                       });
}

ExitCode replace(Session& session, const Typed& typed) {
  v1::ReplaceNodeRequest request;
  request.set_node_id(static_cast<std::uint32_t>(typed.id));
  request.set_force(typed.force);
  return order<v1::ReplaceNodeResponse>(
      session, typed, fmt::format("replacing node {}", typed.id), request,
      [&typed](const v1::ReplaceNodeResponse&) {
        return fmt::format(
            "the old node {0} is out; start the new one with --id {0}, --join and an empty --data folder",
            typed.id);
      });
}

ExitCode transfer(Session& session, const Typed& typed) {
  v1::TransferLeadershipRequest request;
  request.set_node_id(static_cast<std::uint32_t>(typed.id));
  return order<v1::TransferLeadershipResponse>(session, typed, "handing leadership over", request,
                                               [](const v1::TransferLeadershipResponse& answer) {
                                                 return fmt::format("node {} leads now", answer.leader_id());
                                               });
}

// True if the node has not finished checking its files and is known to be running. A node whose disk hangs
// may not respond about its files, but it counts as running if it responded to the state comparison.
bool is_unread(const v1::NodeFiles& node, const v1::VerifyNodesResponse& states) {
  return !node.finished() && std::ranges::any_of(states.nodes(), [&node](const v1::ComparedNode& state) {
    return state.node_id() == node.node_id() && (!node.silent() || state.likeness() != v1::LIKENESS_SILENT);
  });
}

// Polls until every running node has checked all its chunks. The loop needs no sleep, because the node delays
// each response while a check is unfinished. Fails if a node makes no progress for three times the call's
// timeout. Returns an empty response if the node's release cannot verify files.
base::Result<v1::VerifyFilesResponse> verify_files(client::Admin& admin, const client::AdminCall& call,
                                                   const v1::VerifyNodesResponse& states,
                                                   Progress& progress) {
  using Clock = std::chrono::steady_clock;
  v1::VerifyFilesRequest request;
  request.set_position(states.position());
  std::string told;
  for (Clock::time_point told_at = Clock::now();;) {
    auto answer = admin.read<v1::VerifyFilesResponse>(request, call);
    if (!answer) {
      const bool is_older = answer.error().code == base::Code::unimplemented;
      return is_older ? v1::VerifyFilesResponse() : answer;
    }
    const auto busy = std::ranges::find_if(answer->nodes(),
                                           [&states](const auto& node) { return is_unread(node, states); });
    if (busy == answer->nodes().end()) {
      return answer;
    }
    if (const std::string news = busy->SerializeAsString(); std::exchange(told, news) != news) {
      told_at = Clock::now();
      // The node's disk hangs, or the node cannot read its state.
    } else if (Clock::now() - told_at > 3 * call.timeout) {
      return std::unexpected(
          base::refused(base::Code::unavailable, "FILES_NOT_READ",
                        fmt::format("node {} gets no further with its files", busy->node_id())));
    }
    progress.set(fmt::format("node {} reads its files: {} chunks", busy->node_id(), busy->chunks()));
  }
}

ExitCode verify(Session& session, const Typed& typed) {
  auto admin = connect_to_local_node(session, typed.data);
  if (!admin) {
    return admin.error();
  }
  Progress progress("comparing");
  const client::AdminCall call{.timeout = session.timeout(), .stop = session.call(progress).stop};
  const auto outcome = admin->write<v1::VerifyNodesResponse>(v1::VerifyNodesRequest(), call);
  const auto* const done = std::get_if<client::Done<v1::VerifyNodesResponse>>(&outcome);
  const auto files =
      done != nullptr ? verify_files(*admin, call, done->answer, progress) : v1::VerifyFilesResponse();
  progress.end();
  if (done == nullptr) {
    return session.finish(outcome, [](const auto&) {});
  }
  const v1::VerifyFilesResponse told = files.value_or(v1::VerifyFilesResponse());
  if (std::string json = to_json(done->answer); session.json()) {
    print_line(told.nodes().empty() ? json : json.insert(json.size() - 1, R"(,"files":)" + to_json(told)));
  } else {
    std::ranges::for_each(verdict_table(done->answer), print_line);
    std::ranges::for_each(verdict_table(told), print_line);
  }
  if (const ExitCode verdict = exit_code_of(done->answer); verdict != ExitCode::done) {
    return verdict;
  }
  if (!files) {
    return session.fail(files.error());
  }
  return std::ranges::any_of(told.nodes(), [](const auto& node) { return node.lacking() > 0; })
             ? ExitCode::refused
             : ExitCode::done;
}

// Implements `cluster status --data`. The local node is queried through its admin socket, which needs no
// login. The other nodes are queried only if the profile has a session.
ExitCode status_here(Session& session, const Typed& typed) {
  auto admin = connect_to_local_node(session, typed.data);
  if (!admin) {
    return admin.error();
  }
  const client::ClientOptions options = session.client_options();
  const bool asks_others = !session.json() && !options.token.empty();
  Progress progress("asking");
  const auto answer = admin->status({.timeout = session.timeout(), .stop = session.call(progress).stop});
  if (!answer) {
    progress.end();
    return session.fail(answer.error());
  }
  NodeViews views{{answer->node_id(), *answer}};
  if (asks_others) {
    progress.set("asking the other nodes");
    views = ask_all_nodes(*answer, options, kLongestAnswer, progress.interruption().stop_token());
  }
  progress.end();
  if (session.interrupted_by() != 0) {
    return ExitCode::unavailable;
  }
  if (session.json()) {
    print_line(to_json(*answer));
    return ExitCode::done;
  }
  for (const std::string& line : status_table(*answer, views, asks_others)) {
    print_line(line);
  }
  return ExitCode::done;
}

ExitCode status(Session& session) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  v1::GetStatusResponse first;
  NodeViews views;
  {
    Progress progress("asking");
    const auto answer = session.client().get_status({}, session.call(progress));
    if (!answer) {
      return session.fail(answer.error());
    }
    first = *answer;
    if (!session.json()) {
      progress.set("asking the other nodes");
      views = ask_all_nodes(first, session.client_options(), kLongestAnswer,
                            progress.interruption().stop_token());
    }
    if (session.interrupted_by() != 0) {
      return ExitCode::unavailable;
    }
  }
  if (session.json()) {
    print_line(to_json(first));
  } else {
    for (const std::string& line : status_table(first, views, true)) {
      print_line(line);
    }
  }
  return ExitCode::done;
}

Argument node_id(const TypedPtr& typed, Arity arity, const std::string& about) {
  return {.name = "ID", .arity = arity, .about = about, .take = [typed](const std::string& value) -> Taken {
            if (const Taken taken = count_into(typed->id)(value); !taken) {
              return taken;
            }
            return typed->id <= kMaxNodeId
                       ? Taken()
                       : std::unexpected(fmt::format("{} is more than {}", typed->id, kMaxNodeId));
          }};
}

std::function<ExitCode(Session&)> runs(ExitCode (*command)(Session&, const Typed&), const TypedPtr& typed) {
  return [command, typed](Session& session) { return command(session, *typed); };
}

}  // namespace

void add_cluster_commands(Command& program) {
  const auto typed = std::make_shared<Typed>();
  Command& cluster =
      add_command(program, "cluster", "The nodes: who they are, and who leads", "parley cluster status");
  const Option data = data_option(typed->data);
  Command& looking =
      add_command(cluster, "status", "What each node says: who leads, how far it is, whether it takes writes",
                  "parley cluster status --json");
  looking.options = {{.name = data.name,
                      .value = data.value,
                      .about = "Asks the node with this data folder on this machine, which needs no log-in",
                      .take = data.take}};
  looking.run = [typed](Session& session) {
    return typed->data.empty() ? status(session) : status_here(session, *typed);
  };
  Command& verifying = add_command(
      cluster, "verify", "Has all nodes compare their data, and names who differs", "parley cluster verify");
  verifying.options = {data};
  verifying.run = runs(verify, typed);
  Command& adding = add_command(cluster, "add", "Takes in a new node that runs and has no data yet",
                                "parley cluster add 4 192.0.2.4:7701");
  adding.arguments = {node_id(typed, Arity::one, "Its --id"),
                      {.name = "HOST:PORT",
                       .arity = Arity::one,
                       .about = "Where the other nodes reach it: its --peer",
                       .take = [typed](const std::string& value) -> Taken {
                         std::vector<std::string> addresses;
                         if (const Taken taken = addresses_into(addresses)(value); !taken) {
                           return taken;
                         }
                         typed->address = value;
                         return addresses.size() == 1 ? Taken() : std::unexpected("one node has one address");
                       }}};
  adding.options = {data};
  adding.run = runs(add, typed);
  Command& removing =
      add_command(cluster, "remove", "Takes a node out for good, and says what the rest can lose",
                  "parley cluster remove 3");
  removing.arguments = {node_id(typed, Arity::one, "Which node")};
  removing.options = {
      {.name = "--force",
       .value = {},
       .about = "Removes it even if the next failure would stop the cluster, or files could be lost",
       .take = flag_into(typed->force)},
      data};
  removing.run = runs(remove, typed);
  Command& replacing =
      add_command(cluster, "replace", "Gives up a node whose data is lost; a new one may take its id",
                  "parley cluster replace 3");
  replacing.arguments = {node_id(typed, Arity::one, "Which node")};
  replacing.options = {{.name = "--force",
                        .value = {},
                        .about = "Replaces it even if no other node has all files",
                        .take = flag_into(typed->force)},
                       data};
  replacing.run = runs(replace, typed);
  Command& handing_over =
      add_command(cluster, "transfer", "Has another node lead", "parley cluster transfer 2");
  handing_over.arguments = {node_id(typed, Arity::optional, "Which node; without it, whichever is best")};
  handing_over.options = {data};
  handing_over.run = runs(transfer, typed);
  add_doctor_command(cluster);
  add_backup_command(cluster);
  add_tls_commands(cluster);
}

}  // namespace parley::cli
