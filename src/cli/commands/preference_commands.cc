// The commands `notifications`, `quiet-hours`, `favorite` and `favorites`. They show or change the
// preferences that all of an account's clients share.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>

#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/time_parsers.h"
#include "cli/args/value_parsers.h"
#include "cli/chat/notification_rules.h"
#include "cli/commands/program.h"
#include "cli/context/conversation_lookup.h"
#include "cli/context/rpc_helper.h"

namespace parley::cli {
namespace {

// Indexed by v1::NotificationLevel.
constexpr auto kLevelNames = std::to_array<std::string_view>({"default", "all", "mentions", "nothing"});

struct PreferenceArgs {
  std::optional<std::string> conversation;
  std::optional<v1::NotificationLevel> level;
  bool removes = false;
  std::optional<DailyPeriod> period;
  std::string time_zone;
  std::string request_id;
};
using PreferenceArgsPtr = std::shared_ptr<PreferenceArgs>;

std::string_view level_name(v1::NotificationLevel level) {
  const auto index = static_cast<std::size_t>(level);
  return index < kLevelNames.size() ? kLevelNames.at(index) : "unknown";
}

std::string level_line(const std::string& conversation, v1::NotificationLevel level) {
  return fmt::format("notifications for {}: {}", base::escape_line(conversation), level_name(level));
}

ExitCode set_preference(RpcHelper& rpc, const PreferenceArgs& args,
                        v1::SetConversationPreferenceRequest request, const std::string& success_text) {
  const auto id = find_conversation_id(rpc.context(), *args.conversation);
  if (!id) {
    return rpc.context().fail(id.error());
  }
  request.set_conversation_id(*id);
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetConversationPreferenceResponse>(request, success_text);
}

// Prints each preference that `is_listed` accepts, as `format_line(name, preference)` or as JSON. `name` is
// the conversation's name. Skips conversations that list_conversation_names() does not return.
ExitCode list_preferences(
    RpcHelper& rpc, const std::function<bool(const v1::ConversationPreference&)>& is_listed,
    const std::function<std::string(const std::string&, const v1::ConversationPreference&)>& format_line) {
  const auto preferences = rpc.read<v1::GetPreferencesResponse>(v1::GetPreferencesRequest());
  if (!preferences) {
    return preferences.error();
  }
  const auto names = list_conversation_names(rpc.context());
  if (!names) {
    return rpc.context().fail(names.error());
  }
  for (const v1::ConversationPreference& preference : preferences->conversations()) {
    if (const auto name = names->find(preference.conversation_id());
        is_listed(preference) && name != names->end()) {
      print_line(rpc.context().json() ? to_json(preference)
                                      : base::escape_line(format_line(name->second, preference)));
    }
  }
  return ExitCode::done;
}

ExitCode show_level(RpcHelper& rpc, const std::string& conversation) {
  const auto id = find_conversation_id(rpc.context(), conversation);
  if (!id) {
    return rpc.context().fail(id.error());
  }
  const auto preferences = rpc.read<v1::GetPreferencesResponse>(v1::GetPreferencesRequest());
  if (!preferences) {
    return preferences.error();
  }
  const auto& stored = preferences->conversations();
  const auto found = std::ranges::find(stored, *id, &v1::ConversationPreference::conversation_id);
  v1::ConversationPreference preference = found != stored.end() ? *found : v1::ConversationPreference();
  preference.set_conversation_id(*id);
  print_line(rpc.context().json() ? to_json(preference) : level_line(conversation, preference.level()));
  return ExitCode::done;
}

ExitCode show_or_set_levels(RpcHelper& rpc, const PreferenceArgs& args) {
  if (args.level) {
    v1::SetConversationPreferenceRequest request;
    request.set_level(*args.level);
    return set_preference(rpc, args, request, level_line(*args.conversation, *args.level));
  }
  if (args.conversation) {
    return show_level(rpc, *args.conversation);
  }
  return list_preferences(
      rpc, [](const auto& preference) { return preference.level() != v1::NOTIFICATION_LEVEL_UNSPECIFIED; },
      [](const std::string& name, const auto& preference) {
        return fmt::format("{:<8}  {}", level_name(preference.level()), name);
      });
}

ExitCode set_favorite(RpcHelper& rpc, const PreferenceArgs& args) {
  v1::SetConversationPreferenceRequest request;
  request.set_favorite(!args.removes);
  return set_preference(
      rpc, args, request,
      base::escape_line(*args.conversation) + (args.removes ? " is no longer a favorite" : " is a favorite"));
}

ExitCode list_favorites(RpcHelper& rpc, const PreferenceArgs&) {
  return list_preferences(
      rpc, [](const auto& preference) { return preference.favorite(); },
      [](const std::string& name, const auto&) { return name; });
}

// Describes the quiet hours of `holder`, which is a request or a response with the field `quiet_hours`.
std::string quiet_hours_line(const auto& holder) {
  if (!holder.has_quiet_hours()) {
    return "quiet hours are off";
  }
  const v1::QuietHours& hours = holder.quiet_hours();
  return fmt::format("quiet hours are {:02}:{:02}-{:02}:{:02}, {}", hours.start_minute() / 60,
                     hours.start_minute() % 60, hours.end_minute() / 60, hours.end_minute() % 60,
                     hours.time_zone().empty() ? "in each device's local time"
                                               : "in " + base::escape_line(hours.time_zone()));
}

ExitCode show_or_set_quiet_hours(RpcHelper& rpc, const PreferenceArgs& args) {
  if (!args.period && !args.time_zone.empty()) {
    return rpc.context().fail_usage("--time-zone needs a period, such as 22:00-07:00");
  }
  if (!args.period && !args.removes) {
    const auto preferences = rpc.read<v1::GetPreferencesResponse>(v1::GetPreferencesRequest());
    if (!preferences) {
      return preferences.error();
    }
    print_line(rpc.context().json() ? to_json(*preferences) : quiet_hours_line(*preferences));
    return ExitCode::done;
  }
  v1::SetQuietHoursRequest request;
  if (args.period) {
    request.mutable_quiet_hours()->set_start_minute(args.period->start_minute);
    request.mutable_quiet_hours()->set_end_minute(args.period->end_minute);
    request.mutable_quiet_hours()->set_time_zone(args.time_zone);
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetQuietHoursResponse>(request, quiet_hours_line(request));
}

ValueParser conversation_parser(const PreferenceArgsPtr& args) {
  return [args](const std::string& value) { return name_into(args->conversation.emplace())(value); };
}

void add_notifications_command(Command& program, const PreferenceArgsPtr& args) {
  Command& command = add_command(program, "notifications", "Show or set which messages notify you",
                                 "parley notifications\n  parley notifications '#random' nothing");
  command.arguments = {
      conversation_argument(conversation_parser(args), Arity::optional),
      {.name = "LEVEL",
       .arity = Arity::optional,
       .help =
           "One of all, mentions, nothing and default; the default is mentions in a room, and otherwise all",
       .parse = [args](const std::string& value) -> ParseStatus {
         const auto* const name = std::ranges::find(kLevelNames, base::trimmed(value));
         if (name == kLevelNames.end()) {
           return std::unexpected("expected all, mentions, nothing or default");
         }
         args->level = static_cast<v1::NotificationLevel>(name - kLevelNames.begin());
         return {};
       }}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, show_or_set_levels));
}

void add_quiet_hours_command(Command& program, const PreferenceArgsPtr& args) {
  Command& command = add_command(program, "quiet-hours", "Show or set a daily period without notifications",
                                 "parley quiet-hours 22:00-07:00 --time-zone Europe/Berlin\n"
                                 "  parley quiet-hours off");
  command.arguments = {{.name = "PERIOD",
                        .arity = Arity::optional,
                        .help = "The start and the end, such as 22:00-07:00, or off",
                        .parse = [args](const std::string& value) {
                          args->removes = base::trimmed(value) == "off";
                          return args->removes ? ParseStatus() : daily_period_into(args->period)(value);
                        }}};
  command.options = {{.name = "--time-zone",
                      .value_name = "ZONE",
                      .help = "The period's IANA time zone (default: the local time of each device)",
                      .parse = [args](const std::string& value) -> ParseStatus {
                        args->time_zone = base::trimmed(value);
                        return is_known_time_zone(args->time_zone)
                                   ? ParseStatus()
                                   : std::unexpected(
                                         "unknown time zone; expected a name such as Europe/Berlin");
                      }}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, show_or_set_quiet_hours));
}

}  // namespace

void add_preference_commands(Command& program) {
  const auto args = std::make_shared<PreferenceArgs>();
  add_notifications_command(program, args);
  add_quiet_hours_command(program, args);
  Command& favorite =
      add_command(program, "favorite", "Add a conversation to your favorites", "parley favorite '#general'");
  favorite.arguments = {conversation_argument(conversation_parser(args))};
  favorite.options = {{.name = "--remove",
                       .value_name = {},
                       .help = "Remove the conversation from your favorites instead",
                       .parse = flag_into(args->removes)}};
  add_request_id_option(favorite, args->request_id);
  set_handler(favorite, with_rpc_helper(args, set_favorite));
  set_handler(add_command(program, "favorites", "List your favorite conversations", "parley favorites"),
              with_rpc_helper(args, list_favorites));
}

}  // namespace parley::cli
