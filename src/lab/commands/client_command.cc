// `parley-lab client`: chats through the servers that `parley-lab serve` runs.
#include <fmt/format.h>

#include <memory>
#include <string>
#include <vector>

#include "args/value_parsers.h"
#include "lab/commands/chat_operations.h"
#include "lab/commands/chat_session.h"
#include "lab/commands/common_options.h"
#include "lab/commands/console.h"
#include "lab/commands/subcommand.h"
#include "lab/net/tcp_client.h"

namespace parley::lab {
namespace {

constexpr std::string_view kClientFooter = R"(Commands:
{}

Without a command, the client reads one command from each line of its input. It then keeps its state between the
commands, such as the next server in turn and the servers that have missed a heartbeat.

Exit codes: 0 done, 1 refused by the chat, 2 wrong usage, 3 no server answered a read, 4 no server answered a write.

The client is for teaching. It sends passwords without encryption, so do not use real ones.

Examples:
  parley-lab client --protocol bully
  parley-lab client --protocol bully --user alice --password secret send bob Lunch at noon)";

struct ClientOptions {
  const Protocol* protocol = nullptr;
  ServerList servers = default_servers();
  Credentials account;
  Duration call_timeout = kCallTimeout;
  bool prints_json = false;
  bool prints_notes = false;
  std::vector<std::string> words;
};

CommandResult run_client(const ClientOptions& options) {
  const auto on_note = [&options](std::string_view phrase) {
    if (options.prints_notes) {
      print_error(fmt::format("the client {}", phrase));
    }
  };
  TcpClient client(*options.protocol, {.protocol = std::string(options.protocol->name),
                                       .servers = options.servers,
                                       .call_timeout = options.call_timeout,
                                       .on_note = on_note,
                                       .on_problem = print_error});
  ChatSession session(client, options.account.user.empty() ? std::nullopt : std::optional(options.account),
                      options.prints_json ? ChatSession::Format::json : ChatSession::Format::text);
  return options.words.empty() ? session.run_input_lines() : session.run_command(options.words);
}

}  // namespace

args::Command client_command() {
  const auto options = std::make_shared<ClientOptions>();
  return {.name = "client",
          .help = "Chat through a set of running servers",
          .footer = fmt::format(kClientFooter, fmt::join(operations_help(), "\n")),
          .options = {protocol_option(options->protocol),
                      servers_option(options->servers),
                      {.name = "--user",
                       .value_name = "NAME",
                       .help = "The account to act for",
                       .parse = args::text_into(options->account.user),
                       .needs = "--password"},
                      {.name = "--password",
                       .value_name = "PASSWORD",
                       .help = "The password of that account",
                       .parse = args::text_into(options->account.password),
                       .needs = "--user"},
                      {.name = "--json",
                       .help = "Print each result, including each error, as one line of JSON",
                       .parse = args::flag_into(options->prints_json)},
                      {.name = "--verbose",
                       .help = "Report the decisions of the protocol's client, such as skipping a server",
                       .parse = args::flag_into(options->prints_notes)},
                      call_timeout_option(options->call_timeout)},
          .arguments = {{.name = "COMMAND",
                         .arity = args::Arity::optional,
                         .help = "One of the commands below",
                         .parse = args::words_into(options->words)},
                        {.name = "VALUE",
                         .arity = args::Arity::text,
                         .help = "The command's values, if it has any",
                         .parse = args::words_into(options->words),
                         // An argument with Arity::text is required unless the flag in `optional_with` is
                         // given. Every valid command line has --protocol, so naming that flag makes VALUE
                         // always optional.
                         .optional_with = "--protocol"}},
          .handler = CommandHandler([options] { return run_client(*options); })};
}

}  // namespace parley::lab
