// The subcommands of `admin bot`, which manage bots, their rooms and their tokens.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/bot_lookup.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/integration_format.h"

namespace parley::cli {
namespace {

struct BotArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  std::string name;
  std::optional<std::string> about;
  std::optional<bool> starts_conversations;
  std::vector<std::string> rooms;
  std::optional<std::string> label;
  std::uint64_t token_id = 0;
};
using BotArgsPtr = std::shared_ptr<BotArgs>;

// Prints only the token on standard output, so that a script can capture it.
void print_bot_token(const v1::Bot& bot, std::uint64_t token_id, const std::string& token) {
  print_line(base::escape_line(token));
  print_stderr(fmt::format("this is the secret of {}'s token {}; it will not be shown again",
                           base::escape_line(bot.name()), token_id));
}

ExitCode create_bot_token(RpcHelper& rpc, const BotArgs& args, const v1::Bot& bot) {
  v1::CreateBotTokenRequest request;
  request.set_bot_id(bot.id());
  request.set_label(args.label.value_or(""));
  return rpc.write_once<v1::CreateBotTokenResponse>(
      request,
      {.if_unknown =
           "if parley admin bot list shows a new token, get a secret for it with parley admin bot rotate",
       .if_lost = "find the token with parley admin bot list, and run parley admin bot rotate"},
      [&bot](const auto& response) { print_bot_token(bot, response.position(), response.token()); });
}

ExitCode rotate_bot_token(RpcHelper& rpc, const BotArgs& args, const v1::Bot& bot) {
  v1::RotateBotTokenRequest request;
  request.set_bot_id(bot.id());
  request.set_token_id(args.token_id);
  return rpc.write_once<v1::RotateBotTokenResponse>(
      request,
      {.if_unknown = "the old secret may no longer work; run the same command again",
       .if_lost = "the old secret no longer works, so run the same command again"},
      [&](const auto& response) { print_bot_token(bot, args.token_id, response.token()); });
}

ExitCode revoke_bot_token(RpcHelper& rpc, const BotArgs& args, const v1::Bot& bot) {
  v1::RevokeBotTokenRequest request;
  request.set_bot_id(bot.id());
  request.set_token_id(args.token_id);
  request.set_request_id(args.request_id);
  return rpc.write<v1::RevokeBotTokenResponse>(request, fmt::format("revoked token {}", args.token_id));
}

ExitCode create_bot_with_token(RpcHelper& rpc, const BotArgs& args) {
  // Look up all rooms before the first write, so that a mistyped room leaves no unfinished bot behind.
  std::vector<v1::Room> rooms;
  for (const std::string& name : args.rooms) {
    const auto room = rpc.find_room(name);
    if (!room) {
      return room.error();
    }
    rooms.push_back(*room);
  }
  v1::CreateBotRequest request;
  request.set_name(full_bot_name(args.name));
  request.set_about(args.about.value_or(""));
  request.set_starts_conversations(args.starts_conversations.value_or(false));
  const auto bot = create_bot_account(rpc, request);
  if (!bot) {
    return bot.error();
  }
  for (const v1::Room& room : rooms) {
    if (const auto added = ensure_bot_in_room(rpc, *bot, room); !added) {
      return added.error();
    }
  }
  return create_bot_token(rpc, args, *bot);
}

ExitCode list_bots(RpcHelper& rpc, const BotArgs&) {
  return rpc.list(v1::ListBotsRequest(), &v1::ListBotsResponse::bots, format_bot);
}

ExitCode update_bot(RpcHelper& rpc, const BotArgs& args, const v1::Bot& bot) {
  if (!args.about && !args.starts_conversations.has_value()) {
    return rpc.context().fail_usage("nothing to change; give --about or --starts-conversations");
  }
  v1::UpdateBotRequest request;
  request.set_bot_id(bot.id());
  if (args.about) {
    request.set_about(*args.about);
  }
  if (args.starts_conversations.has_value()) {
    request.set_starts_conversations(*args.starts_conversations);
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::UpdateBotResponse>(request, "saved");
}

ExitCode delete_bot(RpcHelper& rpc, const BotArgs& args) {
  const auto bot = find_bot(rpc, args.name);
  if (!bot) {
    return bot.error();
  }
  v1::DeleteBotRequest request;
  request.set_bot_id(bot->id());
  request.set_request_id(args.request_id);
  return rpc.write<v1::DeleteBotResponse>(
      request, fmt::format("deleted {} with its tokens and hooks", base::escape_line(bot->name())));
}

ExitCode add_bot_to_room(RpcHelper& rpc, const BotArgs& args, const v1::Bot& bot) {
  const auto room = rpc.find_room(args.rooms.front());
  if (!room) {
    return room.error();
  }
  v1::SetBotRoomRequest request;
  request.set_bot_id(bot.id());
  request.set_room_id(room->id());
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetBotRoomResponse>(
      request, base::escape_line(fmt::format("{} is a member of #{}", bot.name(), room->name())));
}

// Returns the id of the room that an admin has entered as `typed`. `typed` is normally the room's name. But
// an admin cannot look up a private room without being a member of it. So if the bot is in such a room, the
// admin can enter the room's id instead.
std::expected<std::uint64_t, ExitCode> find_id_of_bot_room(RpcHelper& rpc, const v1::Bot& bot,
                                                           const std::string& typed) {
  for (const v1::BotRoom& room : bot.rooms()) {
    if (room.name().empty() && base::trimmed(typed) == std::to_string(room.id())) {
      return room.id();
    }
  }
  const auto named = rpc.find_room(typed);
  if (!named) {
    return std::unexpected(named.error());
  }
  return named->id();
}

ExitCode remove_bot_from_room(RpcHelper& rpc, const BotArgs& args, const v1::Bot& bot) {
  const auto room_id = find_id_of_bot_room(rpc, bot, args.rooms.front());
  if (!room_id) {
    return room_id.error();
  }
  v1::SetBotRoomRequest request;
  request.set_bot_id(bot.id());
  request.set_room_id(*room_id);
  request.set_remove(true);
  request.set_request_id(args.request_id);
  // With --request-id, an earlier attempt may already have removed the bot.
  const bool may_have_been_member =
      !args.request_id.empty() || std::ranges::count(bot.rooms(), *room_id, &v1::BotRoom::id) > 0;
  return rpc.write<v1::SetBotRoomResponse>(
      request, base::escape_line(bot.name()) +
                   (may_have_been_member ? " is no longer a member of that room"
                                         : " was not a member of that room; see parley admin bot list"));
}

using BotAction = ExitCode (*)(RpcHelper&, const BotArgs&, const v1::Bot&);

Argument bot_name_argument(const BotArgsPtr& args) {
  return {
      .name = "NAME", .help = "The bot's name, with or without -bot", .parse = checked_name_into(args->name)};
}

// Makes `command` take the name of an existing bot as its first argument, and run `action` on that bot.
void set_bot_handler(Command& command, const BotArgsPtr& args, BotAction action) {
  command.arguments.insert(command.arguments.begin(), bot_name_argument(args));
  set_handler(command, with_rpc_helper(args, [action](RpcHelper& rpc, const BotArgs& parsed) {
                const auto bot = find_bot(rpc, parsed.name);
                return bot ? action(rpc, parsed, *bot) : bot.error();
              }));
}

std::vector<Option> bot_setting_options(const BotArgsPtr& args) {
  return {{.name = "--about",
           .value_name = "TEXT",
           .help = "A one-line description of the bot",
           .parse = line_into(args->about)},
          {.name = "--starts-conversations",
           .value_name = {},
           .help = "Let the bot start direct conversations; add =false to forbid that",
           .parse = [args](const std::string& value) {
             return flag_into(args->starts_conversations.emplace())(value);
           }}};
}

void add_bot_account_commands(Command& bot, const BotArgsPtr& args) {
  set_handler(add_command(bot, "list", "List the bots with their rooms and tokens", "parley admin bot list"),
              with_rpc_helper(args, list_bots));

  Command& creating = add_command(bot, "create", "Create a bot, and print its first token",
                                  "parley admin bot create deploy --room ops");
  creating.arguments = {{.name = "NAME",
                         .help = "The bot's name; -bot is appended if it is missing",
                         .parse = checked_name_into(args->name)}};
  creating.options = bot_setting_options(args);
  creating.options.push_back({.name = "--room",
                              .value_name = "ROOM",
                              .help = "Add the bot to this room; can be given several times",
                              .parse = words_into(args->rooms),
                              .is_repeatable = true});
  set_handler(creating, with_rpc_helper(args, create_bot_with_token));

  Command& updating = add_command(bot, "set", "Change a bot's settings",
                                  "parley admin bot set deploy --about 'Deploys the web site'");
  updating.options = bot_setting_options(args);
  add_request_id_option(updating, args->request_id);
  set_bot_handler(updating, args, update_bot);

  Command& deleting =
      add_command(bot, "delete", "Delete a bot with its tokens and hooks; its messages are kept",
                  "parley admin bot delete deploy");
  deleting.arguments = {bot_name_argument(args)};
  add_request_id_option(deleting, args->request_id);
  set_handler(deleting, with_rpc_helper(args, delete_bot));
}

void add_bot_room_commands(Command& bot, const BotArgsPtr& args) {
  Command& adding = add_command(bot, "add-room", "Add a bot to a room, in which it can then read and send",
                                "parley admin bot add-room deploy ops");
  adding.arguments = {{.name = "ROOM",
                       .help = "A public room, or a private room of which you are a member",
                       .parse = words_into(args->rooms)}};
  add_request_id_option(adding, args->request_id);
  set_bot_handler(adding, args, add_bot_to_room);

  Command& removing =
      add_command(bot, "remove-room", "Remove a bot from a room", "parley admin bot remove-room deploy ops");
  removing.arguments = {
      {.name = "ROOM",
       .help = "The room's name, or the id that parley admin bot list shows for a private room",
       .parse = words_into(args->rooms)}};
  add_request_id_option(removing, args->request_id);
  set_bot_handler(removing, args, remove_bot_from_room);
}

void add_bot_token_commands(Command& bot, const BotArgsPtr& args) {
  Command& creating = add_command(bot, "token", "Create a token for a bot, and print it",
                                  "parley admin bot token deploy --label 'build server'");
  creating.options = {{.name = "--label",
                       .value_name = "TEXT",
                       .help = "A note that says where the token is used",
                       .parse = line_into(args->label)}};
  set_bot_handler(creating, args, create_bot_token);

  const Argument token_id{.name = "ID",
                          .help = "The token's id, as shown by parley admin bot list",
                          .parse = count_into(args->token_id)};
  Command& rotating = add_command(bot, "rotate", "Replace a token's secret at once, and print the new secret",
                                  "parley admin bot rotate deploy 42");
  rotating.arguments = {token_id};
  set_bot_handler(rotating, args, rotate_bot_token);

  Command& revoking = add_command(bot, "revoke", "Delete a bot's token", "parley admin bot revoke deploy 42");
  revoking.arguments = {token_id};
  add_request_id_option(revoking, args->request_id);
  set_bot_handler(revoking, args, revoke_bot_token);
}

}  // namespace

void add_bot_commands(Command& admin, const std::string& data) {
  const auto args = std::make_shared<BotArgs>(BotArgs{.data = data});
  Command& bot = add_command(admin, "bot", "Manage bots, which are accounts for programs",
                             "parley admin bot create deploy --room ops");
  add_bot_account_commands(bot, args);
  add_bot_room_commands(bot, args);
  add_bot_token_commands(bot, args);
}

}  // namespace parley::cli
