// The `admin rate-limits` command, which shows or sets how fast bots, incoming hooks and people may send.
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <vector>

#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/integration_format.h"

namespace parley::cli {
namespace {

struct RateLimitArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  std::optional<SendRate> bots;
  std::optional<SendRate> people;
};

void fill_rate_limit(const SendRate& rate, v1::RateLimit& limit) {
  limit.set_per_minute(rate.per_minute);
  limit.set_burst(rate.burst);
}

std::string rate_limit_line(const char* subject, const v1::RateLimit& limit) {
  return fmt::format("{:<6}  {}", subject, format_rate_limit(limit));
}

ExitCode set_rate_limits(RpcHelper& rpc, const RateLimitArgs& args) {
  v1::SetRateLimitsRequest request;
  std::vector<std::string> lines;
  if (args.bots) {
    fill_rate_limit(*args.bots, *request.mutable_bots());
    lines.push_back(rate_limit_line("bots", request.bots()));
  }
  if (args.people) {
    fill_rate_limit(*args.people, *request.mutable_people());
    lines.push_back(rate_limit_line("people", request.people()));
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetRateLimitsResponse>(request, fmt::format("{}", fmt::join(lines, "\n")));
}

ExitCode show_or_set_rate_limits(RpcHelper& rpc, const RateLimitArgs& args) {
  if (args.bots || args.people) {
    return set_rate_limits(rpc, args);
  }
  const auto settings = rpc.read<v1::GetIntegrationSettingsResponse>(v1::GetIntegrationSettingsRequest());
  if (!settings) {
    return settings.error();
  }
  print_line(rpc.context().json() ? to_json(*settings)
                                  : rate_limit_line("bots", settings->bots()) + "\n" +
                                        rate_limit_line("people", settings->people()));
  return ExitCode::done;
}

}  // namespace

void add_rate_limits_command(Command& admin, const std::string& data) {
  const auto args = std::make_shared<RateLimitArgs>(RateLimitArgs{.data = data});
  Command& limits = add_command(admin, "rate-limits", "Show or set how fast bots, hooks and people may send",
                                "parley admin rate-limits --bots 600/2000 --people off");
  limits.options = {
      {.name = "--bots",
       .value_name = "N[/BURST]|off",
       .help = "Allow each bot and incoming hook N messages per minute, and BURST at once (default N)",
       .parse = send_rate_into(args->bots)},
      {.name = "--people",
       .value_name = "N[/BURST]|off",
       .help = "Allow each person N messages per minute, and BURST at once (default N)",
       .parse = send_rate_into(args->people)}};
  add_request_id_option(limits, args->request_id);
  set_handler(limits, with_rpc_helper(args, show_or_set_rate_limits));
}

}  // namespace parley::cli
