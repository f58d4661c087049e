// The commands `admin login-policy` and `admin reset-second-factor`.
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/text/ascii_case.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/login/login_settings.h"

namespace parley::cli {
namespace {

constexpr std::uint32_t kLongestSessionHours = 365 * 24;

struct AdminLoginArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  std::string name;
  // The options of `login-policy`. An empty value leaves the setting unchanged.
  std::string second_factor;
  std::string passwords;
  bool is_confirmed = false;
  std::optional<std::uint32_t> hours;
};

void print_login_policy(const v1::GetLoginSettingsResponse& settings) {
  print_login_setting("second factor", settings.second_factor_required() ? "required" : "optional");
  print_login_setting("max session hours", settings.max_session_hours() == 0
                                               ? "off"
                                               : std::to_string(settings.max_session_hours()));
  print_login_setting("passwords", settings.emergency_admin().empty()
                                       ? "on"
                                       : "off, except for " + settings.emergency_admin());
}

// Fails if turning passwords off would lock out people who can log in now.
ExitCode check_that_everyone_is_linked(RpcHelper& rpc, const std::string& emergency_admin) {
  v1::ListPeopleRequest request;
  request.set_page_size(base::kMaxPageSize);
  std::vector<std::string> unlinked;
  do {
    const auto page = rpc.read<v1::ListPeopleResponse>(request);
    if (!page) {
      return page.error();
    }
    for (const v1::Person& person : page->people()) {
      const bool can_log_in =
          !person.bot() && !person.unclaimed() && person.standing() != v1::STANDING_DISABLED;
      const bool is_emergency_admin = base::equals_ignoring_case(person.account().name(), emergency_admin);
      if (can_log_in && person.sso_subject().empty() && !is_emergency_admin) {
        unlinked.push_back(person.account().name());
      }
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  if (unlinked.empty()) {
    return ExitCode::done;
  }
  return rpc.context().fail_usage(
      fmt::format("this would lock out the accounts that are not linked to single sign-on ({} in all, such "
                  "as {}); link them first, or add --yes",
                  unlinked.size(), unlinked.front()));
}

ExitCode show_or_set_login_policy(RpcHelper& rpc, const AdminLoginArgs& args) {
  if ((args.passwords == "off") == args.name.empty()) {
    return rpc.context().fail_usage("--passwords off and --emergency-admin NAME must be given together");
  }
  if (args.second_factor.empty() && args.passwords.empty() && !args.hours) {
    return show_login_settings(rpc, print_login_policy);
  }
  if (args.passwords == "off" && !args.is_confirmed) {
    if (const ExitCode code = check_that_everyone_is_linked(rpc, args.name); code != ExitCode::done) {
      return code;
    }
  }
  v1::SetLoginPolicyRequest request;
  if (!args.second_factor.empty()) {
    request.set_second_factor_required(args.second_factor == "required");
  }
  if (!args.passwords.empty()) {
    request.set_emergency_admin(args.name);
  }
  if (args.hours) {
    request.set_max_session_hours(*args.hours);
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetLoginPolicyResponse>(request, "the login policy is saved");
}

ExitCode reset_second_factor(RpcHelper& rpc, const AdminLoginArgs& args) {
  v1::ResetSecondFactorsRequest request;
  request.set_name(args.name);
  request.set_request_id(args.request_id);
  return rpc.write<v1::ResetSecondFactorsResponse>(
      request, args.name + " has no second factor now, and is logged out everywhere");
}

}  // namespace

void add_admin_login_commands(Command& admin, const std::string& data) {
  const auto args = std::make_shared<AdminLoginArgs>(AdminLoginArgs{.data = data});
  const auto set_writer = [&args](Command& command, auto handler) {
    add_request_id_option(command, args->request_id);
    set_handler(command, with_rpc_helper(args, handler));
  };

  Command& policy =
      add_command(admin, "login-policy", "Show or set the rules for second factors, sessions and passwords",
                  "parley admin login-policy --second-factor required --max-session-hours 720");
  policy.options = {{.name = "--second-factor",
                     .value_name = "required|optional",
                     .help = "Whether every login with a password needs a second factor",
                     .parse = choice_into(args->second_factor, {"required", "optional"})},
                    {.name = "--max-session-hours",
                     .value_name = "N|off",
                     .help = "End each person's sessions N hours after the login, even if they are in use",
                     .parse = hours_into(args->hours, 0, kLongestSessionHours)},
                    {.name = "--passwords",
                     .value_name = "on|off",
                     .help = "With off, everyone except the emergency admin must use single sign-on",
                     .parse = choice_into(args->passwords, {"on", "off"})},
                    {.name = "--emergency-admin",
                     .value_name = "NAME",
                     .help = "The admin who can still log in with a password",
                     .parse = checked_name_into(args->name)},
                    {.name = "--yes",
                     .help = "Turn passwords off even if some accounts are not linked to single sign-on",
                     .parse = flag_into(args->is_confirmed)}};
  set_writer(policy, show_or_set_login_policy);

  Command& reset =
      add_command(admin, "reset-second-factor", "Remove an account's second factors and end its sessions",
                  "parley admin reset-second-factor bob");
  reset.arguments = {{.name = "NAME", .help = "The account name", .parse = checked_name_into(args->name)}};
  set_writer(reset, reset_second_factor);
}

}  // namespace parley::cli
