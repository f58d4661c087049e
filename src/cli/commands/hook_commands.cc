// The subcommands of `admin hook`, which manage incoming hooks, outgoing hooks and slash commands.
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <optional>

#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/bot_lookup.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/integration_format.h"

namespace parley::cli {
namespace {

struct HookArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  std::uint64_t hook_id = 0;
  std::string bot;
  std::optional<std::string> room;
  std::string command;
  std::optional<std::string> description;
  std::optional<std::string> url;
  bool mentions_only = false;
};
using HookArgsPtr = std::shared_ptr<HookArgs>;

// Returns the text that precedes a hook's secret in the output: the start of the URL for an incoming hook,
// and nothing for the other kinds. Call this function before the request that creates the secret. The server
// returns the secret only once, so the secret would be lost if this function failed afterwards.
std::expected<std::string, ExitCode> find_secret_prefix(RpcHelper& rpc, v1::HookKind kind) {
  if (kind != v1::HOOK_KIND_INCOMING) {
    return std::string();
  }
  const auto web_app_url = rpc.find_web_app_url();
  if (!web_app_url) {
    return std::unexpected(web_app_url.error());
  }
  return (web_app_url->empty() ? "/" : *web_app_url) + "hooks/";
}

// Prints only the URL or the signing secret on standard output, so that a script can capture it.
void print_hook_secret(v1::HookKind kind, std::uint64_t hook_id, const std::string& text) {
  print_line(base::escape_line(text));
  print_stderr(
      kind == v1::HOOK_KIND_INCOMING
          ? fmt::format("anyone with this URL can post through hook {}; it will not be shown again", hook_id)
          : fmt::format("this is the signing secret of hook {}; it will not be shown again", hook_id));
}

std::expected<v1::Bot, ExitCode> find_or_create_bot(RpcHelper& rpc, const std::string& typed) {
  const auto found = find_bot_if_exists(rpc, typed);
  if (!found) {
    return std::unexpected(found.error());
  }
  if (found->has_value()) {
    return **found;
  }
  v1::CreateBotRequest request;
  request.set_name(full_bot_name(typed));
  return create_bot_account(rpc, request);
}

ExitCode create_hook(RpcHelper& rpc, const HookArgs& args, v1::HookKind kind) {
  // Make all lookups before the first write, so that a mistyped room leaves no unused bot behind.
  const auto room = args.room ? rpc.find_room(*args.room) : std::expected<v1::Room, ExitCode>();
  if (!room) {
    return room.error();
  }
  const auto prefix = find_secret_prefix(rpc, kind);
  if (!prefix) {
    return prefix.error();
  }
  const auto bot = find_or_create_bot(rpc, args.bot);
  if (!bot) {
    return bot.error();
  }
  if (args.room) {
    if (const auto added = ensure_bot_in_room(rpc, *bot, *room); !added) {
      return added.error();
    }
  }
  v1::CreateHookRequest request;
  request.set_kind(kind);
  request.set_bot_id(bot->id());
  request.set_room_id(room->id());
  request.set_command(args.command);
  request.set_description(args.description.value_or(""));
  request.set_url(args.url.value_or(""));
  request.set_mentions_only(args.mentions_only);
  return rpc.write_once<v1::CreateHookResponse>(
      request,
      {.if_unknown =
           "if parley admin hook list shows the hook, get a secret for it with parley admin hook rotate",
       .if_lost = "find the hook with parley admin hook list, and run parley admin hook rotate"},
      [&](const auto& response) {
        print_hook_secret(kind, response.position(), *prefix + response.secret());
        if (!args.room && bot->rooms().empty()) {
          print_stderr(
              "the bot has not joined any room, so the hook receives only direct messages; see "
              "parley admin bot add-room");
        }
      });
}

// Prints a line if the hook's newest delivery has failed. Returns false if the deliveries cannot be read.
bool print_last_failure(RpcHelper& rpc, const v1::Hook& hook) {
  v1::ListDeliveriesRequest request;
  request.set_hook_id(hook.id());
  const auto response = rpc.read<v1::ListDeliveriesResponse>(request, "cannot read the deliveries: ");
  if (response && !response->deliveries().empty() && !response->deliveries(0).succeeded()) {
    print_line(format_last_failure(response->deliveries(0)));
  }
  return response.has_value();
}

ExitCode list_hooks(RpcHelper& rpc, const HookArgs&) {
  if (rpc.context().json()) {
    return rpc.list(v1::ListHooksRequest(), &v1::ListHooksResponse::hooks, format_hook);
  }
  const auto response = rpc.read<v1::ListHooksResponse>(v1::ListHooksRequest());
  if (!response) {
    return response.error();
  }
  // print_last_failure() makes one API call for each hook, and each call can last 2 seconds while a node does
  // not respond. The deadline keeps a long list of hooks from taking minutes.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  int unchecked = 0;
  for (const v1::Hook& hook : response->hooks()) {
    print_line(format_hook(hook));
    if (unchecked > 0 || std::chrono::steady_clock::now() > deadline || !print_last_failure(rpc, hook)) {
      ++unchecked;
    }
  }
  if (rpc.context().interrupt_signal() != 0) {
    return ExitCode::unavailable;
  }
  if (unchecked > 0) {
    print_diagnostic(fmt::format(
        "the last {} of these hooks could not be checked for failures; see parley admin hook deliveries",
        unchecked));
  }
  return ExitCode::done;
}

std::expected<v1::HookKind, ExitCode> find_hook_kind(RpcHelper& rpc, std::uint64_t hook_id) {
  const auto response = rpc.read<v1::ListHooksResponse>(v1::ListHooksRequest());
  if (!response) {
    return std::unexpected(response.error());
  }
  for (const v1::Hook& hook : response->hooks()) {
    if (hook.id() == hook_id) {
      return hook.kind();
    }
  }
  return std::unexpected(rpc.context().fail(
      base::refused(base::Code::not_found, "HOOK_NOT_FOUND",
                    fmt::format("there is no hook {}; see parley admin hook list", hook_id))));
}

ExitCode update_hook(RpcHelper& rpc, const HookArgs& args) {
  if (!args.url && !args.description) {
    return rpc.context().fail_usage("nothing to change; give --url or --description");
  }
  v1::UpdateHookRequest request;
  request.set_hook_id(args.hook_id);
  if (args.url) {
    // The node would ignore the URL for an incoming hook, and the command would then report a false success.
    const auto kind = find_hook_kind(rpc, args.hook_id);
    if (!kind) {
      return kind.error();
    }
    if (*kind == v1::HOOK_KIND_INCOMING) {
      return rpc.context().fail_usage(
          "you cannot choose the URL of an incoming hook; parley admin hook rotate generates a new one");
    }
    request.set_url(*args.url);
  }
  if (args.description) {
    request.set_description(*args.description);
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::UpdateHookResponse>(request, "saved");
}

template <bool IsEnabled>
ExitCode set_hook_enabled(RpcHelper& rpc, const HookArgs& args) {
  v1::UpdateHookRequest request;
  request.set_hook_id(args.hook_id);
  request.set_enabled(IsEnabled);
  request.set_request_id(args.request_id);
  return rpc.write<v1::UpdateHookResponse>(
      request, fmt::format("hook {} is {}", args.hook_id, IsEnabled ? "enabled" : "disabled"));
}

ExitCode rotate_hook_secret(RpcHelper& rpc, const HookArgs& args) {
  const auto kind = find_hook_kind(rpc, args.hook_id);
  if (!kind) {
    return kind.error();
  }
  const auto prefix = find_secret_prefix(rpc, *kind);
  if (!prefix) {
    return prefix.error();
  }
  v1::RotateHookSecretRequest request;
  request.set_hook_id(args.hook_id);
  return rpc.write_once<v1::RotateHookSecretResponse>(
      request,
      {.if_unknown = "the old secret may no longer work; run the same command again",
       .if_lost = "the old secret no longer works, so run the same command again"},
      [&](const auto& response) { print_hook_secret(*kind, args.hook_id, *prefix + response.secret()); });
}

ExitCode delete_hook(RpcHelper& rpc, const HookArgs& args) {
  v1::DeleteHookRequest request;
  request.set_hook_id(args.hook_id);
  request.set_request_id(args.request_id);
  return rpc.write<v1::DeleteHookResponse>(request, fmt::format("deleted hook {}", args.hook_id));
}

ExitCode list_hook_deliveries(RpcHelper& rpc, const HookArgs& args) {
  v1::ListDeliveriesRequest request;
  request.set_hook_id(args.hook_id);
  const auto response = rpc.read<v1::ListDeliveriesResponse>(request);
  if (!response) {
    return response.error();
  }
  print_deliveries(*response, "posts or calls of this hook", rpc.context().json());
  return ExitCode::done;
}

Option hook_description_option(const HookArgsPtr& args) {
  return {.name = "--description",
          .value_name = "TEXT",
          .help = "One line that says what the hook is for; for a slash command, users see this line",
          .parse = line_into(args->description)};
}

// Adds the options that all kinds of hook have, and makes `command` create a hook of this kind.
void set_hook_creation_handler(Command& command, const HookArgsPtr& args, v1::HookKind kind) {
  command.options.push_back(
      {.name = "--bot",
       .value_name = "NAME",
       .help = "The bot that owns the hook (required); it is created if it does not exist",
       .parse = checked_name_into(args->bot),
       .is_required = true});
  command.options.push_back(hook_description_option(args));
  set_handler(command, with_rpc_helper(args, [kind](RpcHelper& rpc, const HookArgs& parsed) {
                return create_hook(rpc, parsed, kind);
              }));
}

void add_hook_creation_commands(Command& hook, const HookArgsPtr& args) {
  Command& incoming = add_command(hook, "incoming", "Create a secret URL that posts to a room, and print it",
                                  "parley admin hook incoming ops --bot alerts");
  incoming.arguments = {{.name = "ROOM",
                         .help = "The room to post to; the bot is added to it",
                         .parse = line_into(args->room)}};
  set_hook_creation_handler(incoming, args, v1::HOOK_KIND_INCOMING);

  const Argument url{.name = "URL", .help = "The https:// URL to call", .parse = https_url_into(args->url)};
  const Option room{
      .name = "--room",
      .value_name = "ROOM",
      .help = "Work only in this room, and add the bot to it (default: all the bot's conversations)",
      .parse = line_into(args->room)};
  Command& outgoing =
      add_command(hook, "outgoing",
                  "Create a hook that calls a URL for each message from a person, and "
                  "print its signing secret",
                  "parley admin hook outgoing https://bot.example.org/messages --bot helper --room ops");
  outgoing.arguments = {url};
  outgoing.options = {
      room,
      {.name = "--mentions-only",
       .value_name = {},
       .help = "Call only for direct messages, and for messages that mention or quote the bot",
       .parse = flag_into(args->mentions_only)}};
  set_hook_creation_handler(outgoing, args, v1::HOOK_KIND_OUTGOING);

  Command& command =
      add_command(hook, "command", "Create a slash command, and print the secret that signs its calls",
                  "parley admin hook command deploy https://bot.example.org/deploy --bot deploy --room ops");
  command.arguments = {{.name = "NAME",
                        .help = "The command's name, which users type after a slash",
                        .parse = slash_command_name_into(args->command)},
                       url};
  command.options = {room};
  set_hook_creation_handler(command, args, v1::HOOK_KIND_COMMAND);
}

using HookAction = ExitCode (*)(RpcHelper&, const HookArgs&);

// Adds a subcommand whose only argument is a hook's id.
Command& add_command_for_one_hook(Command& hook, const HookArgsPtr& args, const std::string& name,
                                  const std::string& help, HookAction action) {
  Command& command = add_command(hook, name, help, fmt::format("parley admin hook {} 42", name));
  command.arguments = {{.name = "ID",
                        .help = "The hook's id, as shown by parley admin hook list",
                        .parse = count_into(args->hook_id)}};
  set_handler(command, with_rpc_helper(args, action));
  return command;
}

void add_existing_hook_commands(Command& hook, const HookArgsPtr& args) {
  Command& updating =
      add_command_for_one_hook(hook, args, "set", "Change a hook's URL or description", update_hook);
  // The footer ends with an example command line. `set` needs at least one option, so add one to the example.
  updating.footer += " --url https://bot.example.org/v2/deploy";
  updating.options = {{.name = "--url",
                       .value_name = "URL",
                       .help = "The new https:// URL, which also receives the calls that are still queued",
                       .parse = https_url_into(args->url)},
                      hook_description_option(args)};
  Command& enabling = add_command_for_one_hook(hook, args, "enable", "Enable a hook", set_hook_enabled<true>);
  Command& disabling = add_command_for_one_hook(
      hook, args, "disable", "Disable a hook; the messages that it misses are normally not delivered later",
      set_hook_enabled<false>);
  add_command_for_one_hook(hook, args, "rotate",
                           "Replace a hook's secret URL or signing secret at once, and print the new one",
                           rotate_hook_secret);
  Command& deleting = add_command_for_one_hook(hook, args, "delete",
                                               "Delete a hook; its bot and messages are kept", delete_hook);
  add_command_for_one_hook(hook, args, "deliveries",
                           "Show a hook's recent requests and their errors, newest first",
                           list_hook_deliveries);
  for (Command* const command : {&updating, &enabling, &disabling, &deleting}) {
    add_request_id_option(*command, args->request_id);
  }
}

}  // namespace

void add_hook_commands(Command& admin, const std::string& data) {
  const auto args = std::make_shared<HookArgs>(HookArgs{.data = data});
  Command& hook = add_command(admin, "hook", "Manage incoming webhooks, outgoing webhooks and slash commands",
                              "parley admin hook incoming ops --bot alerts");
  set_handler(add_command(hook, "list", "List the hooks", "parley admin hook list"),
              with_rpc_helper(args, list_hooks));
  add_hook_creation_commands(hook, args);
  add_existing_hook_commands(hook, args);
}

}  // namespace parley::cli
