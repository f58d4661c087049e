#include "cli/login/login_steps.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>

#include "base/text/terminal_escaping.h"
#include "base/threads/interruptible_sleep.h"
#include "cli/context/rpc_helper.h"
#include "cli/process/open_browser.h"
#include "cli/terminal/qr_code.h"

namespace parley::cli {
namespace {

constexpr int kCodeAttempts = 3;
constexpr std::chrono::seconds kApprovalPollInterval{1};
constexpr std::chrono::minutes kApprovalTimeout{15};

template <class Response>
StepResult<Response> response_or_report(const CliContext& context,
                                        const client::WriteOutcome<Response>& outcome,
                                        std::string_view advice_if_unknown = {}) {
  if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
    return std::unexpected(context.fail(refused->error));
  }
  if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
    return std::unexpected(context.report_unknown_outcome(*unknown, advice_if_unknown));
  }
  return std::get<client::Done<Response>>(outcome).response;
}

// The advice that send_with_code() prints if it fails. A code comes from an authenticator app, or is a
// recovery code.
struct CodeAdvice {
  std::string if_no_code;    // Appended to the error if no code can be read.
  std::string if_unknown{};  // If not empty, replaces the usual advice after an unknown outcome.
};

// Reads a code, and sends it in `request`. On a terminal, the user may correct a wrong code.
template <class Response>
StepResult<Response> send_with_code(CliContext& context, auto request, const std::string& prompt,
                                    const CodeAdvice& advice) {
  for (int attempt = 1;; ++attempt) {
    auto code = read_code(context.password_source(), prompt);
    if (!code) {
      code.error().message += "; " + advice.if_no_code;
      return std::unexpected(context.fail(code.error()));
    }
    request.set_code(*code);
    const auto outcome = RpcHelper(context).write_silently<Response>(request);
    const auto* const refused = std::get_if<client::Refused>(&outcome);
    if (refused == nullptr || refused->error.field != "code" || attempt == kCodeAttempts ||
        context.password_source() != PasswordSource::terminal) {
      return response_or_report(context, outcome, advice.if_unknown);
    }
    print_error(refused->error, context.json());
  }
}

// Polls until the login is approved, fails, times out or is interrupted.
client::WriteOutcome<v1::FinishDeviceLoginResponse> wait_for_approval(CliContext& context,
                                                                      const std::string& ticket) {
  v1::FinishDeviceLoginRequest request;
  request.set_ticket(ticket);
  const auto deadline =
      std::chrono::steady_clock::now() + (context.is_timeout_given() ? context.timeout() : kApprovalTimeout);
  Progress progress("waiting for you to enter the code");
  const client::CallOptions call = context.call_options(progress);
  while (std::chrono::steady_clock::now() < deadline && !call.stop.stop_requested()) {
    auto outcome = context.client().write<v1::FinishDeviceLoginResponse>(request, call);
    const auto* const done = std::get_if<client::Done<v1::FinishDeviceLoginResponse>>(&outcome);
    if (done == nullptr || done->response.has_session()) {
      return outcome;
    }
    base::sleep_unless_stopped(kApprovalPollInterval, call.stop);
  }
  if (call.stop.stop_requested()) {
    return client::Refused{base::refused(base::Code::cancelled, "CANCELLED", "interrupted")};
  }
  return client::Refused{base::refused(
      base::Code::deadline_exceeded, "LOGIN_EXPIRED",
      "the code has expired, or was not entered in the web app; run the command again for a new code")};
}

}  // namespace

std::string format_recovery_codes(const google::protobuf::RepeatedPtrField<std::string>& codes) {
  std::string text =
      "Keep these recovery codes in a safe place. Each replaces your second factor for one login.";
  for (const std::string& code : codes) {
    text += "\n  " + base::escape_line(code);
  }
  return text;
}

StepResult<v1::AddSecondFactorResponse> set_up_authenticator_app(CliContext& context,
                                                                 const std::string& ticket) {
  v1::BeginEnrollmentRequest begin;
  begin.set_ticket(ticket);
  const auto offer = RpcHelper(context).read<v1::BeginEnrollmentResponse>(begin);
  if (!offer) {
    return std::unexpected(offer.error());
  }
  if (context.json()) {
    print_stderr(fmt::format(R"({{"totpSecret":{},"totpUri":{}}})", json_string(offer->totp_secret()),
                             json_string(offer->totp_uri())));
  } else {
    for (const std::string& line : draw_qr_code(offer->totp_uri(), ::isatty(STDERR_FILENO) == 1)) {
      print_stderr(line);
    }
    print_stderr("Scan with an authenticator app, or use key " + base::escape_line(offer->totp_secret()));
  }
  v1::AddSecondFactorRequest request;
  request.set_ticket(ticket);
  request.set_enrollment(offer->enrollment());
  auto added = send_with_code<v1::AddSecondFactorResponse>(
      context, request,
      ticket.empty() ? "Code from the app (hidden): "
                     : "This chat requires a second factor. Code from the app (hidden): ",
      {.if_no_code = "a code from the authenticator app is needed to confirm that the app works",
       .if_unknown =
           "the authenticator app may have been set up, so keep its new entry, and run the same command "
           "again; if that sets up a new key, delete the earlier entry; if you then have no recovery codes, "
           "run parley second-factor new-recovery-codes"});
  if (!added && added.error() == ExitCode::refused && !context.json()) {
    print_diagnostic(
        "the authenticator app was not set up; delete the new entry from the app, because the next attempt "
        "uses another key");
  }
  return added;
}

StepResult<v1::NewSession> complete_pending_login(CliContext& context, const v1::PendingLogin& pending) {
  if (!pending.has_totp() && pending.passkey_ids().empty()) {
    print_warning("SECOND_FACTOR_REQUIRED", "this chat requires a second factor, so set one up now",
                  context.json());
    const auto added = set_up_authenticator_app(context, pending.ticket());
    if (!added) {
      return std::unexpected(added.error());
    }
    v1::AddSecondFactorResponse codes = *added;
    codes.clear_session();
    print_stderr(context.json() ? to_json(codes) : format_recovery_codes(codes.recovery_codes()));
    return added->session();
  }
  v1::CompleteLoginRequest request;
  request.set_ticket(pending.ticket());
  const auto completed = send_with_code<v1::CompleteLoginResponse>(
      context, request,
      pending.has_totp() ? "Code from your authenticator app, or a recovery code: "
                         : "Recovery code (to use your passkey, run parley login --browser): ",
      {.if_no_code = fmt::format(
           "this account has a second factor, so run the command again and give {}{}",
           pending.has_totp() ? "a code from your authenticator app or a recovery code" : "a recovery code",
           context.password_source() == PasswordSource::standard_input ? " on the line after the password"
                                                                       : "")});
  if (!completed) {
    return std::unexpected(completed.error());
  }
  return completed->session();
}

StepResult<v1::NewSession> log_in_through_browser(CliContext& context) {
  auto begun = RpcHelper(context).read<v1::BeginDeviceLoginResponse>(v1::BeginDeviceLoginRequest());
  if (!begun) {
    return std::unexpected(begun.error());
  }
  const std::string ticket = begun->ticket();
  begun->clear_ticket();
  // The URL comes from the server, and must not make xdg-open start anything but a browser.
  if (!begun->url().starts_with("https://") && !begun->url().starts_with("http://")) {
    return std::unexpected(
        context.fail(base::refused(base::Code::failed_precondition, "NO_PAGE",
                                   "no node serves the web app, so you cannot log in through a browser")));
  }
  if (context.json()) {
    print_stderr(to_json(*begun));
  } else {
    print_stderr(fmt::format("Open {} and enter this code: {}", base::escape_line(begun->url()),
                             base::escape_line(begun->user_code())));
    open_in_browser(begun->url());
  }
  const auto finished = response_or_report(context, wait_for_approval(context, ticket));
  if (!finished) {
    return std::unexpected(finished.error());
  }
  return finished->session();
}

}  // namespace parley::cli
