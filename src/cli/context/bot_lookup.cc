#include "cli/context/bot_lookup.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/text/ascii_case.h"
#include "base/text/terminal_escaping.h"

namespace parley::cli {
namespace {

constexpr std::string_view kBotNameSuffix = "-bot";
constexpr std::string_view kCheckBotsAdvice = "run parley admin bot list to see what has been done";

// Reports a finished step on standard error. Prints nothing with --json, because standard error may then
// contain only JSON objects.
void report_bot_step(const RpcHelper& rpc, const std::string& text) {
  if (!rpc.context().json()) {
    print_stderr(base::escape_line(text));
  }
}

}  // namespace

std::string full_bot_name(std::string typed) {
  typed = base::to_lower_ascii(typed);
  if (!typed.ends_with(kBotNameSuffix)) {
    typed += kBotNameSuffix;
  }
  return typed;
}

std::expected<std::optional<v1::Bot>, ExitCode> find_bot_if_exists(RpcHelper& rpc, const std::string& typed) {
  const auto response = rpc.read<v1::ListBotsResponse>(v1::ListBotsRequest());
  if (!response) {
    return std::unexpected(response.error());
  }
  const std::string name = full_bot_name(typed);
  for (const v1::Bot& bot : response->bots()) {
    if (bot.name() == name) {
      return std::optional(bot);
    }
  }
  return std::optional<v1::Bot>();
}

std::expected<v1::Bot, ExitCode> find_bot(RpcHelper& rpc, const std::string& typed) {
  const auto found = find_bot_if_exists(rpc, typed);
  if (!found) {
    return std::unexpected(found.error());
  }
  if (!found->has_value()) {
    return std::unexpected(rpc.context().fail(base::refused(
        base::Code::not_found, "BOT_NOT_FOUND",
        fmt::format("there is no bot called {}; see parley admin bot list", full_bot_name(typed)))));
  }
  return **found;
}

std::expected<v1::Bot, ExitCode> create_bot_account(RpcHelper& rpc, const v1::CreateBotRequest& request) {
  const auto response = rpc.write_step<v1::CreateBotResponse>(request, kCheckBotsAdvice);
  if (!response) {
    return std::unexpected(response.error());
  }
  report_bot_step(rpc, "created " + response->bot().name());
  return response->bot();
}

std::expected<void, ExitCode> ensure_bot_in_room(RpcHelper& rpc, const v1::Bot& bot, const v1::Room& room) {
  if (std::ranges::count(bot.rooms(), room.id(), &v1::BotRoom::id) != 0) {
    return {};
  }
  v1::SetBotRoomRequest request;
  request.set_bot_id(bot.id());
  request.set_room_id(room.id());
  if (const auto added = rpc.write_step<v1::SetBotRoomResponse>(request, kCheckBotsAdvice); !added) {
    return std::unexpected(added.error());
  }
  report_bot_step(rpc, fmt::format("added {} to #{}", bot.name(), room.name()));
  return {};
}

}  // namespace parley::cli
