// The interactive steps of a login that needs more than a password. If a step fails, it prints the error and
// returns the exit code. Instructions go to standard error. Used only on the main thread.
#pragma once

#include <expected>
#include <string>

#include "cli/context/cli_context.h"

namespace parley::cli {

template <class T>
using StepResult = std::expected<T, ExitCode>;

// Completes a login by asking for a code from the account's authenticator app, or for a recovery code. If the
// account must have a second factor and has none, sets up an authenticator app instead.
[[nodiscard]] StepResult<v1::NewSession> complete_pending_login(CliContext& context,
                                                                const v1::PendingLogin& pending);
// Shows a code, and waits until the user has entered it in the web app.
[[nodiscard]] StepResult<v1::NewSession> log_in_through_browser(CliContext& context);
// Shows a QR code for the authenticator app to scan, and asks for the first one-time code that the app
// displays. `ticket` is the login ticket of a pending login, or empty if the user is already logged in.
[[nodiscard]] StepResult<v1::AddSecondFactorResponse> set_up_authenticator_app(CliContext& context,
                                                                               const std::string& ticket);

[[nodiscard]] std::string format_recovery_codes(const google::protobuf::RepeatedPtrField<std::string>& codes);

}  // namespace parley::cli
