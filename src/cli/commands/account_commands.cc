// The account commands: register, login, logout, passwd, reset-password, delete-account and users.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <tuple>
#include <utility>

#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/find_refusal.h"
#include "cli/login/login_steps.h"

namespace parley::cli {
namespace {

// Every command here that changes the profile follows two rules:
// - It declares its Progress, which handles signals, before its ReservedProfileFile, which owns a temporary
//   file. The Progress is then destroyed last, so a signal cannot end the process and leave that file behind.
// - It saves the profile before it prints its result, because printing can block or fail if the output has no
//   reader.

// Shows a status line, reserves the profile file and calls `write(progress, file)`. If the file cannot be
// reserved, returns the error without calling `write`. The status line has ended when this function returns.
template <class Write>
base::Result<void> with_profile_file(const CliContext& context, std::string status, const Write& write) {
  Progress progress(std::move(status));
  auto file = context.reserve_profile_file();
  if (!file) {
    return std::unexpected(file.error());
  }
  write(progress, *file);
  return {};
}

// Call before asking for a password, so that the user does not type one for a command that must fail.
base::Result<void> check_name_and_profile(const CliContext& context, const std::string& name) {
  if (const auto valid = check_name(name); !valid) {
    return std::unexpected(valid.error());
  }
  return context.check_profile_writable();
}

// Saves the new session in the profile if `outcome` says that the registration or login succeeded. Otherwise
// does nothing.
template <class Response>
base::Result<void> save_login_if_done(CliContext& context, ReservedProfileFile& profile_file,
                                      const client::WriteOutcome<Response>& outcome) {
  const auto* const done = std::get_if<client::Done<Response>>(&outcome);
  return done == nullptr ? base::Result<void>()
                         : context.save_login(profile_file, done->response.account(), done->response.token());
}

// Call after finish_write(). If the new session could not be saved, reports the error and returns a failure
// code, because a script cannot continue without the session. Otherwise returns `code`.
ExitCode report_if_not_saved(const CliContext& context, const base::Result<void>& saved, ExitCode code) {
  if (saved) {
    return code;
  }
  context.report_profile_error(saved.error());
  return ExitCode::usage;
}

template <class Response>
bool is_wrong_password(const client::WriteOutcome<Response>& outcome) {
  const auto* const refused = std::get_if<client::Refused>(&outcome);
  return refused != nullptr && refused->error.code == base::Code::unauthenticated;
}

// Calls `write` with the password. When the password was read, a byte order mark or a trailing CR may have
// been stripped from it. Older releases kept those characters, so some accounts have them in their passwords.
// If characters were stripped and the cluster rejects the password, this function therefore tries once more
// with the original input line. There is no second attempt if the user gave a request id, because one request
// id must not be used for two different requests.
template <class Write>
auto with_password_fallback(const Password& password, const std::string& request_id, const Write& write) {
  auto outcome = write(password.text);
  if (password.raw_line && request_id.empty() && is_wrong_password(outcome)) {
    auto second = write(*password.raw_line);
    if (!is_wrong_password(second)) {
      return second;
    }
  }
  return outcome;
}

ExitCode register_account(CliContext& context, const std::string& name, const std::string& invitation,
                          const std::string& request_id) {
  if (const auto checked = check_name_and_profile(context, name); !checked) {
    return context.fail(checked.error());
  }
  const auto password = read_new_password(context.password_source(), "New password: ");
  if (!password) {
    return context.fail(password.error());
  }
  v1::CreateAccountRequest request;
  request.set_name(name);
  request.set_invitation(invitation);
  request.set_password(*password);
  request.set_request_id(request_id);
  client::WriteOutcome<v1::CreateAccountResponse> outcome;
  base::Result<void> saved;
  const auto reserved = with_profile_file(context, "registering", [&](Progress& progress, auto& file) {
    auto call = context.call_options(progress);
    call.previously_unknown = !request_id.empty();
    outcome = context.client().create_account(request, call);
    saved = save_login_if_done(context, file, outcome);
  });
  if (!reserved) {
    return context.fail(reserved.error());
  }
  if (auto* const unknown = std::get_if<client::Unknown>(&outcome);
      unknown != nullptr && unknown->error.reason == "REQUEST_ID_REUSED") {
    unknown->error.message =
        "The account may exist with the password that you entered the first time. Use that password when you "
        "retry or log in.";
  }
  const ExitCode code = context.finish_write(outcome, [&context](const v1::CreateAccountResponse& response) {
    print_line(fmt::format("registered {}", base::escape_line(response.account().name())));
    // Only a missing second factor makes a session shorter than an hour.
    const std::chrono::seconds lifetime(response.expires_at().seconds() -
                                        response.account().created_at().seconds());
    if (response.has_expires_at() && lifetime < std::chrono::hours(1)) {
      print_diagnostic(
          fmt::format("this chat requires a second factor; to stay logged in, run within 15 minutes: {} "
                      "second-factor add",
                      context.command_prefix()));
    }
  });
  return report_if_not_saved(context, saved, code);
}

void print_login(const auto& session) {
  print_line(fmt::format("logged in as {} until {}", base::escape_line(session.account().name()),
                         local_time(session.expires_at())));
}

// Saves and reports the session from a login that had interactive steps.
ExitCode finish_login(CliContext& context, const StepResult<v1::NewSession>& session) {
  if (!session) {
    return session.error();
  }
  const client::WriteOutcome<v1::NewSession> outcome = client::Done<v1::NewSession>{*session};
  base::Result<void> saved;
  {
    const Progress progress("saving the session");
    auto profile_file = context.reserve_profile_file();
    saved = profile_file ? save_login_if_done(context, *profile_file, outcome)
                         : std::unexpected(profile_file.error());
  }
  return report_if_not_saved(context, saved, context.finish_write(outcome, print_login<v1::NewSession>));
}

const v1::PendingLogin* pending_login_of(const client::WriteOutcome<v1::LogInResponse>& outcome) {
  const auto* const done = std::get_if<client::Done<v1::LogInResponse>>(&outcome);
  return done != nullptr && done->response.has_pending() ? &done->response.pending() : nullptr;
}

ExitCode log_in_with_password(CliContext& context, const std::string& name) {
  if (const auto checked = check_name_and_profile(context, name); !checked) {
    return context.fail(checked.error());
  }
  const auto password = read_password(context.password_source(), "Password: ");
  if (!password) {
    return context.fail(password.error());
  }
  v1::LogInRequest request;
  request.set_supports_second_factor(true);
  request.set_name(name);
  client::WriteOutcome<v1::LogInResponse> outcome;
  base::Result<void> saved;
  const auto reserved = with_profile_file(context, "logging in", [&](Progress& progress, auto& file) {
    outcome = with_password_fallback(*password, {}, [&](const std::string& text) {
      request.set_password(text);
      return context.client().log_in(request, context.call_options(progress));
    });
    if (pending_login_of(outcome) == nullptr) {
      saved = save_login_if_done(context, file, outcome);
    }
  });
  if (!reserved) {
    return context.fail(reserved.error());
  }
  if (const v1::PendingLogin* const pending = pending_login_of(outcome)) {
    return finish_login(context, complete_pending_login(context, *pending));
  }
  const ExitCode code = context.finish_write(outcome, print_login<v1::LogInResponse>);
  if (find_refusal(outcome, "PASSWORDS_DISABLED") != nullptr && !context.json()) {
    print_diagnostic(fmt::format("to use single sign-on, run: {} login --browser", context.command_prefix()));
  }
  return report_if_not_saved(context, saved, code);
}

// Ends the session that a new login has replaced in the profile, but only if the chat limits the lifetime of
// sessions. Without such a limit the old session stays open, because a script may rely on a copy of the old
// token. With a limit, such a copy would eventually stop working anyway.
void end_replaced_session(CliContext& context, const std::string& old_token) {
  Progress progress("ending the previous session");
  const client::CallOptions call = context.call_options(progress);
  const auto policy = context.client().read<v1::GetRegistrationResponse>(v1::GetRegistrationRequest(), call);
  if (policy && policy->max_session_hours() != 0) {
    context.client().set_token(old_token);
    std::ignore =
        context.client().log_out({}, call);  // If this fails, the session still ends with its lifetime.
  }
}

ExitCode log_in(CliContext& context, const std::string& name, bool uses_browser) {
  if (!uses_browser && name.empty()) {
    return context.fail_usage("NAME is required, unless you log in with --browser");
  }
  if (uses_browser && !name.empty()) {
    return context.fail_usage("--browser takes no NAME, because you choose the account in the browser");
  }
  if (const auto writable = uses_browser ? context.check_profile_writable() : base::Result<void>();
      !writable) {
    return context.fail(writable.error());
  }
  const Profile before = context.profile();
  const ExitCode code = uses_browser ? finish_login(context, log_in_through_browser(context))
                                     : log_in_with_password(context, name);
  if (code == ExitCode::done && !before.token.empty() && before.servers == context.profile().servers) {
    end_replaced_session(context, before.token);
  }
  return code;
}

void add_login_command(Command& program) {
  const auto name = std::make_shared<std::string>();
  const auto uses_browser = std::make_shared<bool>(false);
  Command& login = add_command(program, "login", "Log in and save the session in the profile",
                               "parley --servers 127.0.0.1:7700,127.0.0.1:7710 login ann");
  login.arguments = {{.name = "NAME",
                      .arity = args::Arity::optional,
                      .help = "The account name; required without --browser",
                      .parse = name_into(*name)}};
  login.options = {{.name = "--browser",
                    .help = "Log in through the web app, for example with single sign-on or a passkey",
                    .parse = flag_into(*uses_browser)}};
  set_handler(login,
              [name, uses_browser](CliContext& context) { return log_in(context, *name, *uses_browser); });
}

// True if the logout succeeded or the session had already ended. In both cases the saved token is useless.
bool has_session_ended(const client::WriteOutcome<v1::LogOutResponse>& outcome) {
  const auto* const refused = std::get_if<client::Refused>(&outcome);
  return refused == nullptr ? std::holds_alternative<client::Done<v1::LogOutResponse>>(outcome)
                            : refused->error.code == base::Code::unauthenticated;
}

ExitCode log_out(CliContext& context, const std::string& request_id) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  v1::LogOutRequest request;
  request.set_request_id(request_id);
  client::WriteOutcome<v1::LogOutResponse> outcome;
  base::Result<void> saved;
  const auto reserved = with_profile_file(context, "logging out", [&](Progress& progress, auto& file) {
    auto call = context.call_options(progress);
    call.previously_unknown = !request_id.empty();
    outcome = context.client().log_out(request, call);
    if (has_session_ended(outcome)) {
      saved = context.clear_login(file);
    }
  });
  if (!reserved) {
    return context.fail(reserved.error());
  }
  const ExitCode code =
      context.finish_write(outcome, [](const v1::LogOutResponse&) { print_line("logged out"); });
  if (code == ExitCode::unavailable && !context.json()) {
    print_diagnostic("you are still logged in; if this chat no longer exists, delete " +
                     context.profile_file().string() + " to discard the login");
  }
  if (!saved) {
    context.report_profile_error(
        saved.error());  // The leftover token is harmless, so the exit code does not change.
  }
  return code;
}

ExitCode change_password(CliContext& context, const std::string& request_id) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  const auto old_password = read_password(context.password_source(), "Current password: ");
  if (!old_password) {
    return context.fail(old_password.error());
  }
  const auto new_password = read_new_password(context.password_source(), "New password: ");
  if (!new_password) {
    return context.fail(new_password.error());
  }
  v1::ChangePasswordRequest request;
  request.set_new_password(*new_password);
  request.set_request_id(request_id);
  Progress progress("changing the password");
  auto call = context.call_options(progress);
  call.previously_unknown = !request_id.empty();
  const auto outcome = with_password_fallback(*old_password, request_id, [&](const std::string& text) {
    request.set_password(text);
    return context.client().change_password(request, call);
  });
  progress.end();
  return context.finish_write(outcome, [](const v1::ChangePasswordResponse&) {
    print_line("password changed; other sessions of this account have ended");
  });
}

ExitCode reset_password(CliContext& context, const std::string& code, const std::string& request_id) {
  const auto password = read_new_password(context.password_source(), "New password: ");
  if (!password) {
    return context.fail(password.error());
  }
  v1::ResetPasswordRequest request;
  request.set_code(code);
  request.set_new_password(*password);
  request.set_request_id(request_id);
  Progress progress("setting the password");
  auto call = context.call_options(progress);
  call.previously_unknown = !request_id.empty();
  const auto outcome = context.client().write<v1::ResetPasswordResponse>(request, call);
  progress.end();
  return context.finish_write(outcome, [&context](const v1::ResetPasswordResponse&) {
    print_line(fmt::format(
        "password set, and all sessions have ended; log in with your account's name: {} login NAME",
        context.command_prefix()));
  });
}

ExitCode delete_account(CliContext& context, const std::string& request_id) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  const auto password = read_password(context.password_source(),
                                      fmt::format("Password for {} (this permanently deletes the account): ",
                                                  base::escape_line(context.profile().account)));
  if (!password) {
    return context.fail(password.error());
  }
  v1::DeleteAccountRequest request;
  request.set_request_id(request_id);
  client::WriteOutcome<v1::DeleteAccountResponse> outcome;
  base::Result<void> saved;
  const auto reserved =
      with_profile_file(context, "deleting the account", [&](Progress& progress, auto& file) {
        auto call = context.call_options(progress);
        call.previously_unknown = !request_id.empty();
        outcome = with_password_fallback(*password, request_id, [&](const std::string& text) {
          request.set_password(text);
          return context.client().delete_account(request, call);
        });
        if (std::holds_alternative<client::Done<v1::DeleteAccountResponse>>(outcome)) {
          saved = context.clear_login(file);
        }
      });
  if (!reserved) {
    return context.fail(reserved.error());
  }
  const ExitCode code =
      context.finish_write(outcome, [](const v1::DeleteAccountResponse&) { print_line("account deleted"); });
  if (!saved) {
    context.report_profile_error(
        saved.error());  // The leftover token is harmless, so the exit code does not change.
  }
  return code;
}

struct UsersOptions {
  std::string pattern = "*";
  std::uint64_t limit = 0;  // Zero means no limit.
  bool stale = false;
};

ExitCode list_users(CliContext& context, const UsersOptions& options) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  if (const auto valid = check_pattern(options.pattern); !valid) {
    return context.fail(valid.error());
  }
  std::uint64_t shown = 0;
  v1::ListAccountsRequest request;
  request.set_pattern(options.pattern);
  request.set_stale(options.stale);
  Progress progress("listing accounts");
  do {
    const std::uint64_t page_size =
        options.limit == 0 ? 500 : std::min<std::uint64_t>(options.limit - shown, 500);
    request.set_page_size(static_cast<std::int32_t>(page_size));
    const auto page = context.client().list_accounts(request, context.call_options(progress));
    if (!page) {
      progress.end();
      return context.fail(page.error());
    }
    progress.print_above([&] {
      for (const v1::Account& account : page->accounts()) {
        print_line(context.json() ? to_json(account) : base::escape_line(account.name()));
        ++shown;
      }
      if (options.stale && request.page_token().empty()) {
        print_staleness(page->as_of(), context.json());
      }
    });
    if (context.interrupt_signal() != 0) {
      return ExitCode::unavailable;
    }
    progress.set_text(fmt::format("listing accounts: {}", shown));
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty() && (options.limit == 0 || shown < options.limit));
  return ExitCode::done;
}

}  // namespace

void add_account_commands(Command& program) {
  const auto name = std::make_shared<std::string>();
  const auto code = std::make_shared<std::string>();
  const auto request_id = std::make_shared<std::string>();

  Command& create = add_command(program, "register", "Create an account and log in", "parley register ann");
  create.arguments = {{.name = "NAME",
                       .help = "The account name: 1 to 32 characters from a-z 0-9 . _ -",
                       .parse = name_into(*name)}};
  create.options = {{.name = "--invitation",
                     .value_name = "LINK",
                     .help = "The invitation link from an admin, if the chat requires one",
                     .parse = link_code_into(*code, LinkKind::invitation)}};
  add_request_id_option(create, *request_id);
  set_handler(create, [name, code, request_id](CliContext& context) {
    return register_account(context, *name, *code, *request_id);
  });

  add_login_command(program);

  Command& logout = add_command(program, "logout", "Log out of this profile's session", "parley logout");
  add_request_id_option(logout, *request_id);
  set_handler(logout, [request_id](CliContext& context) { return log_out(context, *request_id); });

  Command& passwd = add_command(program, "passwd", "Change your password and end your other sessions",
                                "printf '%s\\n' \"$old\" \"$new\" | parley passwd --password-stdin");
  add_request_id_option(passwd, *request_id);
  set_handler(passwd, [request_id](CliContext& context) { return change_password(context, *request_id); });

  Command& reset =
      add_command(program, "reset-password", "Set a new password with a reset link from an admin",
                  "parley reset-password 'https://chat.example.org/#/reset/CODE'");
  reset.arguments = {{.name = "LINK",
                      .help = "The link that parley admin reset printed",
                      .parse = link_code_into(*code, LinkKind::reset)}};
  add_request_id_option(reset, *request_id);
  set_handler(
      reset, [code, request_id](CliContext& context) { return reset_password(context, *code, *request_id); });

  Command& remove = add_command(program, "delete-account",
                                "Permanently delete your account and all direct messages that it received",
                                "parley delete-account");
  add_request_id_option(remove, *request_id);
  set_handler(remove, [request_id](CliContext& context) { return delete_account(context, *request_id); });

  const auto users = std::make_shared<UsersOptions>();
  Command& list = add_command(program, "users", "List accounts by name", "parley users 'a*' --limit 20");
  list.arguments = {{.name = "PATTERN",
                     .arity = Arity::optional,
                     .help = "A glob (* ? [...]) of at most 64 characters (default: all accounts)",
                     .parse = text_into(users->pattern)}};
  list.options = {{.name = "--limit",
                   .value_name = "N",
                   .help = "Show at most N accounts (default: all)",
                   .parse = count_into(users->limit)},
                  stale_option(users->stale)};
  set_handler(list, [users](CliContext& context) { return list_users(context, *users); });
}

}  // namespace parley::cli
