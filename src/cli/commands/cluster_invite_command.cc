// The `cluster invite` command, which prints the line with which another machine joins the cluster.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <memory>

#include "base/node_id_limit.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/setup/machine_invitation.h"

namespace parley::cli {
namespace {

struct InviteMachineArgs {
  std::string settings_file = default_settings_file();
  std::uint32_t id = 0;
};

ExitCode print_join_line(CliContext& context, const InviteMachineArgs& args) {
  Progress progress("reserving a node id");
  const auto invitation =
      setup::invite_machine(args.settings_file, base::NodeId(args.id), context.call_options(progress).stop);
  progress.end();
  if (!invitation) {
    return context.fail(invitation.error());
  }
  for (const setup::Warning& warning : invitation->warnings) {
    print_warning(warning.reason, warning.text, context.json());
  }
  const setup::JoinLine& line = invitation->line;
  const std::string argument = setup::encode_join_argument(line);
  if (context.json()) {
    print_line(fmt::format(
        R"({{"command":"parley setup --join {0}","join":"{0}","nodeId":{1},"expiresAt":"{2:%FT%TZ}"}})",
        argument, line.node.value(), fmt::gmtime(line.expires_unix_s)));
    return ExitCode::done;
  }
  print_stderr("Install Parley's package on the new machine, and run this line there as root:\n");
  print_line("parley setup --join " + argument);
  print_stderr(
      fmt::format("\nThe machine becomes node {}. The line works for one machine, within an hour.\n"
                  "Keep it secret, because it gives access to the whole chat.",
                  line.node.value()));
  return ExitCode::done;
}

}  // namespace

void add_cluster_invite_command(Command& cluster) {
  const auto args = std::make_shared<InviteMachineArgs>();
  Command& command =
      add_command(cluster, "invite", "Print the command that another machine runs to join this cluster",
                  "parley cluster invite");
  command.options = {{.name = "--id",
                      .value_name = "N",
                      .help = "Give the new machine this node id, for example after parley cluster replace N",
                      .parse = integer_into(args->id, 1, base::kMaxNodeId)},
                     {.name = "--config",
                      .value_name = "FILE",
                      .help = "The settings file of the node on this machine (default $PARLEYD_CONFIG, or "
                              "/etc/parley/parleyd.toml)",
                      .parse = path_into(args->settings_file)}};
  set_handler(command, [args](CliContext& context) { return print_join_line(context, *args); });
}

}  // namespace parley::cli
