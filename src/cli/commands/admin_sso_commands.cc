// The `admin sso` commands, which configure single sign-on and link accounts to identities at the provider.
#include <fmt/format.h>

#include <array>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "base/os/read_file.h"
#include "base/text/shell_quoting.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/login/login_settings.h"

namespace parley::cli {
namespace {

constexpr std::uint32_t kLongestSsoSessionHours = 30 * 24;

struct SsoArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  // The arguments of `sso link` and `sso unlink`. Only `link` has a subject.
  std::string name;
  std::optional<std::string> subject;
  // The options of `sso set`. An option that is not given leaves its setting unchanged.
  std::optional<std::string> issuer;
  std::optional<std::string> client_id;
  std::string secret_file;
  std::optional<std::string> label;
  std::optional<std::string> scopes;
  std::optional<std::string> admission_rule;
  std::optional<std::string> admin_rule;
  std::string invitation;
  std::optional<std::uint32_t> hours;
};

void print_sso_provider(const v1::GetLoginSettingsResponse& settings) {
  if (!settings.has_provider()) {
    print_line("single sign-on is off");
    return;
  }
  const v1::SsoProvider& provider = settings.provider();
  print_login_setting("issuer", provider.issuer());
  print_login_setting("client id", provider.client_id());
  print_login_setting("client secret", settings.has_client_secret() ? "stored" : "");
  print_login_setting("label", provider.label());
  print_login_setting("further scopes", provider.scopes());
  print_login_setting("admission rule", provider.admission_rule());
  print_login_setting("admin rule", provider.admin_rule());
  print_login_setting("invitation", provider.skip_invitation() || !provider.admission_rule().empty()
                                        ? "not needed"
                                        : "as for other new accounts");
  print_login_setting("session hours", std::to_string(provider.session_hours()));
}

ExitCode show_sso(RpcHelper& rpc, const SsoArgs&) { return show_login_settings(rpc, print_sso_provider); }

// A node's message about an invalid setting begins with the name of the API's field. Replaces that name with
// the option of `sso set`.
void name_option_instead_of_field(base::Error& error) {
  constexpr auto kOptionsByField = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"issuer", "--issuer"},
       {"client_id", "--client-id"},
       {"client_secret", "the client secret (--client-secret-file)"},
       {"label", "--label"},
       {"scopes", "--scopes"},
       {"admission_rule", "--admit"},
       {"admin_rule", "--admins"}});
  for (const auto& [field, option] : kOptionsByField) {
    if (error.field == field && error.message.starts_with(field)) {
      error.message.replace(0, field.size(), option);
    }
  }
}

// Warns about the effects of `request` that can keep people from logging in.
void warn_about_sso_change(const v1::GetLoginSettingsResponse& before,
                           const v1::SetSsoProviderRequest& request, bool as_json) {
  if (request.has_client_secret() ? base::trimmed(request.client_secret()).empty()
                                  : !before.has_client_secret()) {
    print_warning(
        "NO_CLIENT_SECRET",
        request.has_client_secret()
            ? "the secret's file is empty, so no client secret is stored now; most providers need one"
            : "no client secret is stored; most providers need --client-secret-file",
        as_json);
  }
  if (before.has_provider() && base::trimmed(request.provider().issuer()) != before.provider().issuer()) {
    const std::string lockout =
        before.emergency_admin().empty()
            ? ""
            : fmt::format("; passwords are off, so only {} can log in without such a link",
                          before.emergency_admin());
    print_warning(
        "ISSUER_CHANGED",
        base::escape_line(fmt::format("the issuer has changed, so the accounts that were linked at the old "
                                      "issuer must be linked again{}; "
                                      "to restore the old links, run parley admin sso set --issuer {} with "
                                      "the old client id and secret",
                                      lockout, base::quote_for_shell_if_needed(before.provider().issuer()))),
        as_json);
  }
}

ExitCode set_sso(RpcHelper& rpc, const SsoArgs& args) {
  v1::SetSsoProviderRequest request;
  if (!args.secret_file.empty()) {
    const auto secret = base::read_text_file(args.secret_file);
    if (!secret || !base::is_utf8(*secret)) {
      return rpc.context().fail_usage("--client-secret-file: " +
                                      (secret ? "the file is not UTF-8 text" : secret.error()));
    }
    request.set_client_secret(*secret);
  }
  const auto settings = rpc.read<v1::GetLoginSettingsResponse>(v1::GetLoginSettingsRequest());
  if (!settings) {
    return settings.error();
  }
  if (!settings->has_provider() && (!args.issuer || !args.client_id)) {
    return rpc.context().fail_usage("--issuer and --client-id are needed to turn single sign-on on");
  }
  const auto url = rpc.find_web_app_url();
  if (!url) {
    return url.error();
  }
  const v1::SsoProvider& before = settings->provider();
  v1::SsoProvider& provider = *request.mutable_provider();
  provider.set_issuer(args.issuer.value_or(before.issuer()));
  provider.set_client_id(args.client_id.value_or(before.client_id()));
  provider.set_label(args.label.value_or(before.label()));
  provider.set_scopes(args.scopes.value_or(before.scopes()));
  provider.set_admission_rule(args.admission_rule.value_or(before.admission_rule()));
  provider.set_admin_rule(args.admin_rule.value_or(before.admin_rule()));
  provider.set_skip_invitation(args.invitation.empty() ? before.skip_invitation()
                                                       : args.invitation == "skip");
  provider.set_session_hours(args.hours.value_or(before.session_hours()));
  request.set_request_id(args.request_id);
  rpc.context().allow_slow_attempts();
  auto outcome = rpc.write_silently<v1::SetSsoProviderResponse>(request);
  if (auto* const refused = std::get_if<client::Refused>(&outcome)) {
    name_option_instead_of_field(refused->error);
  } else if (std::holds_alternative<client::Done<v1::SetSsoProviderResponse>>(outcome)) {
    warn_about_sso_change(*settings, request, rpc.context().json());
  }
  return rpc.context().finish_write(outcome, [&url](const v1::SetSsoProviderResponse&) {
    print_line(
        "single sign-on is on; the provider must allow a redirect URI for each address at which people open "
        "the chat" +
        (url->empty() ? "" : ", such as " + base::escape_line(*url)));
  });
}

// Returns the options with which `sso set` stores the same provider again. The cluster never reveals the
// client secret, so the word FILE stands for the secret's file.
std::string format_sso_options(const v1::GetLoginSettingsResponse& settings) {
  std::string options;
  const auto add = [&options](std::string_view option, const std::string& value) {
    if (!value.empty()) {
      options +=
          fmt::format("{}{} {}", options.empty() ? "" : " ", option, base::quote_for_shell_if_needed(value));
    }
  };
  const v1::SsoProvider& provider = settings.provider();
  add("--issuer", provider.issuer());
  add("--client-id", provider.client_id());
  add("--client-secret-file", settings.has_client_secret() ? "FILE" : "");
  add("--label", provider.label());
  add("--scopes", provider.scopes());
  add("--admit", provider.admission_rule());
  add("--admins", provider.admin_rule());
  add("--invitation", provider.skip_invitation() ? "skip" : "");
  add("--session-hours", std::to_string(provider.session_hours()));
  return base::escape_line(options);
}

ExitCode turn_sso_off(RpcHelper& rpc, const SsoArgs& args) {
  const auto settings = rpc.read<v1::GetLoginSettingsResponse>(v1::GetLoginSettingsRequest());
  if (!settings) {
    return settings.error();
  }
  if (!settings->emergency_admin().empty()) {
    return rpc.context().fail(
        base::refused(base::Code::failed_precondition, "PASSWORDS_DISABLED",
                      "passwords are off, so first run parley admin login-policy --passwords on"));
  }
  v1::SetSsoProviderRequest request;
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetSsoProviderResponse>(
      request, settings->has_provider()
                   ? "single sign-on is off, and all its settings were deleted\n"
                     "to turn it on again as it was, run parley admin sso set with these options:\n  " +
                         format_sso_options(*settings)
                   : "single sign-on is off");
}

ExitCode link_or_unlink(RpcHelper& rpc, const SsoArgs& args) {
  if (args.subject && args.subject->empty()) {
    return rpc.context().fail_usage("SUBJECT is empty");
  }
  v1::SetSsoIdentityRequest request;
  request.set_name(args.name);
  request.set_subject(args.subject.value_or(""));
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetSsoIdentityResponse>(
      request, args.name + (args.subject ? " is linked to single sign-on"
                                         : " is not linked to single sign-on now; if the account has no "
                                           "password, it needs a link from parley admin reset"));
}

std::vector<Option> sso_options(SsoArgs& args) {
  return {{.name = "--issuer",
           .value_name = "URL",
           .help = "The provider's issuer URL",
           .parse = line_into(args.issuer)},
          {.name = "--client-id",
           .value_name = "ID",
           .help = "The id under which this chat is registered at the provider",
           .parse = line_into(args.client_id)},
          {.name = "--client-secret-file",
           .value_name = "FILE",
           .help = "A file with the client secret; needed again if the issuer or the client id changes",
           .parse = path_into(args.secret_file)},
          {.name = "--label",
           .value_name = "TEXT",
           .help = "The provider's name on the login button (default: the issuer's host)",
           .parse = line_into(args.label)},
          {.name = "--scopes",
           .value_name = "TEXT",
           .help = "Scopes to request besides openid, profile and email, separated by spaces",
           .parse = line_into(args.scopes)},
          {.name = "--admit",
           .value_name = "CLAIM=VALUE",
           .help = "Admit only people with this claim, who then need no invitation; '' removes the rule",
           .parse = line_into(args.admission_rule)},
          {.name = "--admins",
           .value_name = "CLAIM=VALUE",
           .help = "At each login, give or remove admin rights by this claim; '' removes the rule",
           .parse = line_into(args.admin_rule)},
          {.name = "--invitation",
           .value_name = "usual|skip",
           .help = "With skip, anyone who can log in at the provider gets an account, unless registration is "
                   "closed (default usual)",
           .parse = choice_into(args.invitation, {"usual", "skip"})},
          {.name = "--session-hours",
           .value_name = "N",
           .help = "End sessions from single sign-on after N hours (default 24)",
           .parse = hours_into(args.hours, 1, kLongestSsoSessionHours)}};
}

}  // namespace

void add_admin_sso_commands(Command& admin, const std::string& data) {
  const auto args = std::make_shared<SsoArgs>(SsoArgs{.data = data});
  const args::Argument name{
      .name = "NAME", .help = "The account name", .parse = checked_name_into(args->name)};
  const auto set_writer = [&args](Command& command, auto handler) {
    add_request_id_option(command, args->request_id);
    set_handler(command, with_rpc_helper(args, handler));
  };

  Command& sso =
      add_command(admin, "sso", "Manage single sign-on by OpenID Connect", "parley admin sso show");
  set_handler(add_command(sso, "show", "Show the provider's settings", "parley admin sso show"),
              with_rpc_helper(args, show_sso));
  Command& set = add_command(
      sso, "set", "Turn single sign-on on, or change some of its settings",
      "parley admin sso set --issuer https://id.example.org --client-id parley --client-secret-file secret");
  set.options = sso_options(*args);
  set_writer(set, set_sso);
  set_writer(
      add_command(sso, "off", "Turn single sign-on off, and delete its settings", "parley admin sso off"),
      turn_sso_off);
  Command& link = add_command(sso, "link", "Link an account to an identity at the provider",
                              "parley admin sso link bob 248289761001");
  link.arguments = {
      name, {.name = "SUBJECT", .help = "The identity's sub claim", .parse = line_into(args->subject)}};
  set_writer(link, link_or_unlink);
  Command& unlink = add_command(sso, "unlink", "Unlink an account, and end its sessions from single sign-on",
                                "parley admin sso unlink bob");
  unlink.arguments = {name};
  set_writer(unlink, link_or_unlink);
}

}  // namespace parley::cli
