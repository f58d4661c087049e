// The account commands: register, login, logout, passwd, reset-password, delete-account and users.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

// Each command that changes the profile declares its Progress before its ReservedProfileFile. Signals are
// therefore still handled while the temporary file exists, and a late signal cannot leave that file behind.
// The command also saves the profile before it prints anything, because printing can block or fail if the
// output has no reader.

// Saves the new session in the profile if the write succeeded. Otherwise does nothing.
template <class Answer>
base::Result<void> keep_session(Session& session, ProfileRoom& room,
                                const client::WriteOutcome<Answer>& outcome) {
  const auto* const done = std::get_if<client::Done<Answer>>(&outcome);
  return done == nullptr ? base::Result<void>()
                         : session.remember(room, done->answer.account(), done->answer.token());
}

// Call after finish_write(). If the new session could not be saved, reports the error and returns a failure
// code, because a script cannot continue without the session. Otherwise returns `code`.
ExitCode tell_kept(const Session& session, const base::Result<void>& kept, ExitCode code) {
  if (kept) {
    return code;
  }
  session.tell_not_kept(kept.error());
  return ExitCode::usage;
}

template <class Answer>
bool is_wrong_password(const client::WriteOutcome<Answer>& outcome) {
  const auto* const refused = std::get_if<client::Refused>(&outcome);
  return refused != nullptr && refused->error.code == base::Code::unauthenticated;
}

// Calls `write` with the password. If the cluster rejects the password, tries once more with the unstripped
// input line (see Password::raw_line). There is no second attempt if the user gave a request id, because one
// request id must not be used for two different requests.
template <class Write>
auto with_password(const Password& password, const std::string& request_id, const Write& write) {
  auto outcome = write(password.text);
  if (password.line && request_id.empty() && is_wrong_password(outcome)) {
    auto second = write(*password.line);
    if (!is_wrong_password(second)) {
      return second;
    }
  }
  return outcome;
}

ExitCode register_account(Session& session, const std::string& name, const std::string& invitation,
                          const std::string& request_id) {
  if (const auto good = check_name(name); !good) {
    return session.fail(good.error());
  }
  if (const auto can = session.can_remember(); !can) {
    return session.fail(can.error());
  }
  const auto password = read_new_password(session.password_from(), "New password: ");
  if (!password) {
    return session.fail(password.error());
  }
  v1::CreateAccountRequest request;
  request.set_name(name);
  request.set_invitation(invitation);
  request.set_password(*password);
  request.set_request_id(request_id);
  client::WriteOutcome<v1::CreateAccountResponse> outcome;
  base::Result<void> kept;
  {
    Progress progress("registering");
    auto room = session.make_room();
    if (!room) {
      progress.end();
      return session.fail(room.error());
    }
    auto call = session.call(progress);
    call.unknown_before = !request_id.empty();
    outcome = session.client().create_account(request, call);
    kept = keep_session(session, *room, outcome);
  }
  const ExitCode code = session.finish(outcome, [](const v1::CreateAccountResponse& answer) {
    print_line(fmt::format("registered {}", terminal_line(answer.account().name())));
  });
  return tell_kept(session, kept, code);
}

ExitCode log_in(Session& session, const std::string& name) {
  if (const auto good = check_name(name); !good) {
    return session.fail(good.error());
  }
  if (const auto can = session.can_remember(); !can) {
    return session.fail(can.error());
  }
  const auto password = read_password(session.password_from(), "Password: ");
  if (!password) {
    return session.fail(password.error());
  }
  v1::LogInRequest request;
  request.set_name(name);
  client::WriteOutcome<v1::LogInResponse> outcome;
  base::Result<void> kept;
  {
    Progress progress("logging in");
    auto room = session.make_room();
    if (!room) {
      progress.end();
      return session.fail(room.error());
    }
    outcome = with_password(*password, {}, [&](const std::string& text) {
      request.set_password(text);
      return session.client().log_in(request, session.call(progress));
    });
    kept = keep_session(session, *room, outcome);
  }
  const ExitCode code = session.finish(outcome, [](const v1::LogInResponse& answer) {
    print_line(fmt::format("logged in as {} until {}", terminal_line(answer.account().name()),
                           local_time(answer.expires_at())));
  });
  return tell_kept(session, kept, code);
}

// True if the logout succeeded or the session had already ended. In both cases the saved token is useless.
bool is_over(const client::WriteOutcome<v1::LogOutResponse>& outcome) {
  const auto* const refused = std::get_if<client::Refused>(&outcome);
  return refused == nullptr ? std::holds_alternative<client::Done<v1::LogOutResponse>>(outcome)
                            : refused->error.code == base::Code::unauthenticated;
}

ExitCode log_out(Session& session, const std::string& request_id) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  v1::LogOutRequest request;
  request.set_request_id(request_id);
  client::WriteOutcome<v1::LogOutResponse> outcome;
  base::Result<void> kept;
  {
    Progress progress("logging out");
    auto room = session.make_room();
    if (!room) {
      progress.end();
      return session.fail(room.error());
    }
    auto call = session.call(progress);
    call.unknown_before = !request_id.empty();
    outcome = session.client().log_out(request, call);
    if (is_over(outcome)) {
      kept = session.forget(*room);
    }
  }
  const ExitCode code = session.finish(outcome, [](const v1::LogOutResponse&) { print_line("logged out"); });
  if (!kept) {
    session.tell_not_kept(kept.error());  // The leftover token is harmless, so the exit code does not change.
  }
  return code;
}

ExitCode change_password(Session& session, const std::string& request_id) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  const auto old_password = read_password(session.password_from(), "Present password: ");
  if (!old_password) {
    return session.fail(old_password.error());
  }
  const auto new_password = read_new_password(session.password_from(), "New password: ");
  if (!new_password) {
    return session.fail(new_password.error());
  }
  v1::ChangePasswordRequest request;
  request.set_new_password(*new_password);
  request.set_request_id(request_id);
  Progress progress("changing the password");
  auto call = session.call(progress);
  call.unknown_before = !request_id.empty();
  const auto outcome = with_password(*old_password, request_id, [&](const std::string& text) {
    request.set_password(text);
    return session.client().change_password(request, call);
  });
  progress.end();
  return session.finish(outcome, [](const v1::ChangePasswordResponse&) {
    print_line("password changed; other sessions of this account have ended");
  });
}

ExitCode reset_password(Session& session, const std::string& code, const std::string& request_id) {
  const auto password = read_new_password(session.password_from(), "New password: ");
  if (!password) {
    return session.fail(password.error());
  }
  v1::ResetPasswordRequest request;
  request.set_code(code);
  request.set_new_password(*password);
  request.set_request_id(request_id);
  Progress progress("setting the password");
  auto call = session.call(progress);
  call.unknown_before = !request_id.empty();
  const auto outcome = session.client().write<v1::ResetPasswordResponse>(request, call);
  progress.end();
  return session.finish(outcome, [&session](const v1::ResetPasswordResponse&) {
    print_line(
        fmt::format("password set, and all sessions have ended; now: {} login NAME", session.program()));
  });
}

ExitCode delete_account(Session& session, const std::string& request_id) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  const auto password =
      read_password(session.password_from(), fmt::format("Password of {}, to delete the account for good: ",
                                                         terminal_line(session.profile().account)));
  if (!password) {
    return session.fail(password.error());
  }
  v1::DeleteAccountRequest request;
  request.set_request_id(request_id);
  client::WriteOutcome<v1::DeleteAccountResponse> outcome;
  base::Result<void> kept;
  {
    Progress progress("deleting the account");
    auto room = session.make_room();
    if (!room) {
      progress.end();
      return session.fail(room.error());
    }
    auto call = session.call(progress);
    call.unknown_before = !request_id.empty();
    outcome = with_password(*password, request_id, [&](const std::string& text) {
      request.set_password(text);
      return session.client().delete_account(request, call);
    });
    if (std::holds_alternative<client::Done<v1::DeleteAccountResponse>>(outcome)) {
      kept = session.forget(*room);
    }
  }
  const ExitCode code =
      session.finish(outcome, [](const v1::DeleteAccountResponse&) { print_line("account deleted"); });
  if (!kept) {
    session.tell_not_kept(kept.error());  // The leftover token is harmless, so the exit code does not change.
  }
  return code;
}

struct UsersOptions {
  std::string pattern = "*";
  std::uint64_t limit = 0;  // Zero means no limit.
  bool stale = false;
};

ExitCode list_users(Session& session, const UsersOptions& options) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  if (const auto good = check_pattern(options.pattern); !good) {
    return session.fail(good.error());
  }
  std::uint64_t shown = 0;
  v1::ListAccountsRequest request;
  request.set_pattern(options.pattern);
  request.set_stale(options.stale);
  Progress progress("listing accounts");
  do {
    const std::uint64_t wanted =
        options.limit == 0 ? 500 : std::min<std::uint64_t>(options.limit - shown, 500);
    request.set_page_size(static_cast<std::int32_t>(wanted));
    const auto page = session.client().list_accounts(request, session.call(progress));
    if (!page) {
      progress.end();
      return session.fail(page.error());
    }
    progress.above([&] {
      for (const v1::Account& account : page->accounts()) {
        print_line(session.json() ? to_json(account) : terminal_line(account.name()));
        ++shown;
      }
      if (options.stale && request.page_token().empty()) {
        print_age(page->as_of(), session.json());
      }
    });
    if (session.interrupted_by() != 0) {
      return ExitCode::unavailable;
    }
    progress.set(fmt::format("listing accounts: {}", shown));
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty() && (options.limit == 0 || shown < options.limit));
  return ExitCode::done;
}

}  // namespace

void add_account_commands(Command& program) {
  const auto name = std::make_shared<std::string>();
  const auto code = std::make_shared<std::string>();
  const auto request_id = std::make_shared<std::string>();

  Command& create =
      add_command(program, "register", "Make an account, and log in with it", "parley register ann");
  create.arguments = {{.name = "NAME", .about = "1 to 32 of a-z 0-9 . _ -", .take = name_into(*name)}};
  create.options = {{.name = "--invitation",
                     .value = "LINK",
                     .about = "From an admin, where the chat asks for one",
                     .take = code_into(*code, LinkKind::invitation)}};
  add_request_id(create, *request_id);
  create.run = [name, code, request_id](Session& session) {
    return register_account(session, *name, *code, *request_id);
  };

  Command& login = add_command(program, "login", "Open a session, and keep it in the profile",
                               "parley --servers 127.0.0.1:7700,127.0.0.1:7710 login ann");
  login.arguments = {{.name = "NAME", .about = "The account", .take = name_into(*name)}};
  login.run = [name](Session& session) { return log_in(session, *name); };

  Command& logout = add_command(program, "logout", "End this profile's session", "parley logout");
  add_request_id(logout, *request_id);
  logout.run = [request_id](Session& session) { return log_out(session, *request_id); };

  Command& passwd = add_command(program, "passwd", "Change the password; other sessions end",
                                "printf '%s\\n' \"$old\" \"$new\" | parley passwd --password-stdin");
  add_request_id(passwd, *request_id);
  passwd.run = [request_id](Session& session) { return change_password(session, *request_id); };

  Command& reset = add_command(program, "reset-password", "Choose a new password, with a link from an admin",
                               "parley reset-password 'https://chat.example.org/#/reset/CODE'");
  reset.arguments = {
      {.name = "LINK", .about = "Of parley admin reset", .take = code_into(*code, LinkKind::reset)}};
  add_request_id(reset, *request_id);
  reset.run = [code, request_id](Session& session) { return reset_password(session, *code, *request_id); };

  Command& remove =
      add_command(program, "delete-account", "Delete the account, and everything it received, for good",
                  "parley delete-account");
  add_request_id(remove, *request_id);
  remove.run = [request_id](Session& session) { return delete_account(session, *request_id); };

  const auto users = std::make_shared<UsersOptions>();
  Command& list = add_command(program, "users", "List accounts by name", "parley users 'a*' --limit 20");
  list.arguments = {{.name = "PATTERN",
                     .arity = Arity::optional,
                     .about = "A glob of at most 64 characters: * ? [...] (default: all)",
                     .take = text_into(users->pattern)}};
  list.options = {{.name = "--limit",
                   .value = "N",
                   .about = "At most so many (default: all)",
                   .take = count_into(users->limit)},
                  stale_option(users->stale)};
  list.run = [users](Session& session) { return list_users(session, *users); };
}

}  // namespace parley::cli
