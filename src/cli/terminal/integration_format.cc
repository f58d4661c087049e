#include "cli/terminal/integration_format.h"

#include <fmt/format.h>

#include <vector>

#include "base/text/terminal_escaping.h"
#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

// Returns the room's name, or its id if the name is empty. The node omits the name of a private room of which
// the caller is not a member.
std::string format_bot_room(const v1::BotRoom& room) {
  return room.name().empty() ? fmt::format("private room {}", room.id())
                             : "#" + base::escape_line(room.name());
}

// Says which messages the hook handles, and where it sends them.
std::string format_hook_route(const v1::Hook& hook) {
  const std::string room = hook.has_room() ? format_bot_room(hook.room()) : "all of the bot's conversations";
  switch (hook.kind()) {
    case v1::HOOK_KIND_INCOMING:
      return "incoming  posts to " + room;
    case v1::HOOK_KIND_OUTGOING:
      return fmt::format("outgoing  {} in {} -> {}", hook.mentions_only() ? "mentions" : "messages", room,
                         base::escape_line(hook.url()));
    case v1::HOOK_KIND_COMMAND:
      return fmt::format("command   /{} in {} -> {}", base::escape_line(hook.command()), room,
                         base::escape_line(hook.url()));
    default:
      return "unknown kind of hook; upgrade parley to display it";
  }
}

std::string format_delivery(const v1::Delivery& delivery) {
  std::string line =
      fmt::format("{}  {:<6}  node {}, {} ms", local_time(delivery.at()),
                  delivery.succeeded() ? "ok" : "failed", delivery.node_id(), delivery.duration_ms());
  if (delivery.message_id() != 0) {
    line += fmt::format(", message [{}]", delivery.message_id());
  }
  // The description of a failure usually names the status already.
  if (delivery.http_status() != 0 &&
      !delivery.problem().contains(fmt::format("HTTP status {}", delivery.http_status()))) {
    line += fmt::format(", HTTP {}", delivery.http_status());
  }
  return delivery.problem().empty() ? line : line + ": " + base::escape_line(delivery.problem());
}

}  // namespace

std::string format_bot(const v1::Bot& bot) {
  std::string text =
      fmt::format("{}{}{}{}{}", base::escape_line(bot.name()), bot.disabled() ? " (disabled)" : "",
                  bot.starts_conversations() ? " (may start conversations)" : "",
                  bot.about().empty() ? "" : ": ", base::escape_line(bot.about()));
  std::vector<std::string> rooms;
  for (const v1::BotRoom& room : bot.rooms()) {
    rooms.push_back(format_bot_room(room));
  }
  text += rooms.empty() ? "\n  rooms: none" : fmt::format("\n  rooms: {}", fmt::join(rooms, ", "));
  for (const v1::BotToken& token : bot.tokens()) {
    text += fmt::format("\n  token {}, issued {}{}{}", token.id(), local_time(token.issued_at()),
                        token.label().empty() ? "" : ": ", base::escape_line(token.label()));
  }
  return text;
}

std::string format_hook(const v1::Hook& hook) {
  const std::string description =
      hook.description().empty() ? "" : fmt::format(" ({})", base::escape_line(hook.description()));
  return fmt::format("{:>6}  {:<8}  {:<16}  {}{}", hook.id(), hook.enabled() ? "enabled" : "disabled",
                     base::escape_line(hook.bot()), format_hook_route(hook), description);
}

std::string format_last_failure(const v1::Delivery& delivery) {
  return fmt::format("{:>6}  the last delivery failed at {}{}{}", "", local_time(delivery.at()),
                     delivery.problem().empty() ? "" : ": ", base::escape_line(delivery.problem()));
}

std::string format_push_device(const v1::PushDevice& device) {
  return fmt::format("{:>6}  session {}  {}, through {}{}", device.id(),
                     base::escape_line(device.session_id()),
                     device.device().empty() ? "an unknown device" : base::escape_line(device.device()),
                     base::escape_line(device.push_service()), device.hide_text() ? " (hides text)" : "");
}

std::string format_rate_limit(const v1::RateLimit& limit) {
  if (limit.per_minute() == 0) {
    return "no limit";
  }
  return fmt::format("{} per minute, with a burst of {}", limit.per_minute(),
                     limit.burst() != 0 ? limit.burst() : limit.per_minute());
}

void print_deliveries(const v1::ListDeliveriesResponse& response, std::string_view subject, bool as_json) {
  if (response.deliveries().empty() && !as_json) {
    print_diagnostic(
        fmt::format("no {} are recorded; a node keeps these records only until it restarts", subject));
  }
  for (const v1::Delivery& delivery : response.deliveries()) {
    print_line(as_json ? to_json(delivery) : format_delivery(delivery));
  }
  if (!response.unreachable_node_ids().empty()) {
    print_warning("NODES_UNREACHABLE",
                  "the list may be incomplete, because these nodes did not respond: " +
                      id_list(response.unreachable_node_ids()),
                  as_json);
  }
}

}  // namespace parley::cli
