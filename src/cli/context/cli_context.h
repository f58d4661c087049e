// CliContext holds what every command needs during one run of `parley`: the global options, the profile and
// the client. It also prints errors and outcomes, and turns them into exit codes.
//
// Used only on the main thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cli/context/password_prompt.h"
#include "cli/context/profile.h"
#include "cli/process/exit_code.h"
#include "cli/process/interrupt_handler.h"
#include "cli/terminal/output.h"
#include "cli/terminal/progress.h"
#include "client/client.h"

namespace parley::cli {

// The global options, which every command accepts.
struct Settings {
  std::vector<std::string> servers;  // Already validated as HOST:PORT.
  std::string profile = "default";
  double timeout_s = 10;
  bool is_timeout_given = false;
  bool json = false;
  bool password_stdin = false;
  bool has_double_dash = false;  // See args::ParsedCommandLine::has_double_dash.
  // True if "--" appears anywhere on the command line, even inside free text. An option that the user appends
  // to such a command line is not recognized as an option.
  bool has_double_dash_anywhere = false;
  std::optional<bool> tls;  // If empty, the profile's setting applies.
  std::string ca_file;
};

// Whether a command needs the profile.
enum class ProfileUse : std::uint8_t {
  required,
  optional,  // A profile that cannot be read is treated as empty.
  none,
};

class CliContext {
 public:
  // Loads the profile and the TLS settings. An error names the file, option or environment variable that is
  // wrong.
  [[nodiscard]] static base::Result<CliContext> open(Settings settings, ProfileUse use);

  [[nodiscard]] bool json() const { return settings_.json; }
  [[nodiscard]] std::chrono::milliseconds timeout() const;
  [[nodiscard]] bool is_timeout_given() const { return settings_.is_timeout_given; }
  [[nodiscard]] bool has_double_dash() const { return settings_.has_double_dash; }
  [[nodiscard]] PasswordSource password_source() const;
  [[nodiscard]] const Profile& profile() const { return profile_; }
  [[nodiscard]] const std::filesystem::path& profile_file() const { return store_.file(); }
  // Returns the servers from the command line, or else from the profile, or else the default server.
  [[nodiscard]] std::vector<std::string> servers() const;
  // Returns the client, which is created on first use from client_options().
  [[nodiscard]] client::Client& client();
  [[nodiscard]] client::ClientOptions client_options() const;
  // Lets a single attempt use the whole timeout, for a call in which the node waits for another server.
  // Invalidates references to client().
  void allow_slow_attempts();

  // Returns "parley" with the profile, server and TLS options of this run, for messages that suggest a
  // command.
  [[nodiscard]] std::string command_prefix() const;
  // Like command_prefix(), but for the profile `name`, which has no saved settings yet. The new profile
  // cannot supply the servers and the TLS settings. The result therefore names them as options, even if this
  // run read them from the current profile.
  [[nodiscard]] std::string command_prefix_for_new_profile(const std::string& name) const;

  // Returns true if the profile has a usable token. Otherwise prints an error and returns false.
  [[nodiscard]] bool require_login() const;
  // Checks that the profile folder is writable. Call this before prompting for a password, so that the user
  // does not type one for a login that cannot be saved.
  [[nodiscard]] base::Result<void> check_profile_writable() const;
  // Reserves disk space for the updated profile. Call this before sending the write to the cluster, so that a
  // full local disk makes the command fail without any effect.
  [[nodiscard]] base::Result<ReservedProfileFile> reserve_profile_file() const;
  // Saves a new session in the profile, together with the current servers and TLS settings.
  [[nodiscard]] base::Result<void> save_login(ReservedProfileFile& profile_file, const v1::Account& account,
                                              const std::string& token);
  // Removes the session from the profile.
  [[nodiscard]] base::Result<void> clear_login(ReservedProfileFile& profile_file);
  // Prints an error from save_login() or clear_login(). Call this after finish_write(), so that the message
  // can say whether the request to the cluster succeeded.
  void report_profile_error(const base::Error& error) const;

  // Returns options for a call that reports its retries to `progress` and is cancelled by an interrupt.
  // `progress` must outlive the call.
  [[nodiscard]] client::CallOptions call_options(Progress& progress);
  // True once finish_write() has reported the outcome of a write, whatever that outcome was.
  [[nodiscard]] bool has_reported_write() const { return has_reported_write_; }
  // True once finish_write() has seen a successful write.
  [[nodiscard]] bool has_written() const { return has_written_; }
  // Records that the command has printed a secret that the cluster returns only once. If standard output
  // turns out to be unwritable, the command then fails, and shows `advice` on how to replace the secret.
  void record_printed_secret(std::string_view advice) { lost_secret_advice_ = advice; }
  // Returns the advice that was passed to record_printed_secret(), if the command has printed a secret.
  [[nodiscard]] const std::optional<std::string>& lost_secret_advice() const { return lost_secret_advice_; }
  // Returns the first signal, such as Ctrl-C, that a Progress object has caught, or zero if it caught none.
  // Checks only the Progress object that was most recently passed to call_options().
  [[nodiscard]] int interrupt_signal() const { return interrupt_signal_ ? interrupt_signal_->load() : 0; }

  // These print an error or an unknown outcome, as text or as JSON, and return the matching exit code.
  ExitCode fail(const base::Error& failure) const;
  ExitCode fail_usage(const std::string& message) const;
  // If `advice` is not empty, it replaces the usual advice on how to retry the write.
  ExitCode report_unknown_outcome(const client::Unknown& unknown, std::string_view advice = {}) const;

  // Reports the outcome of a write and returns the exit code. On success, `on_done(response)` prints the
  // result. With --json, the response is printed instead. `advice` is passed to report_unknown_outcome().
  template <class Response, class OnDone>
  ExitCode finish_write(const client::WriteOutcome<Response>& outcome, const OnDone& on_done,
                        std::string_view advice = {}) {
    has_reported_write_ = true;
    if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
      return fail(refused->error);
    }
    if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
      return report_unknown_outcome(*unknown, advice);
    }
    const Response& response = std::get<client::Done<Response>>(outcome).response;
    has_written_ = true;
    if (json()) {
      print_line(to_json(response));
    } else {
      on_done(response);
    }
    return ExitCode::done;
  }

 private:
  CliContext(Settings settings, ProfileStore store, Profile profile)
      : settings_(std::move(settings)), store_(std::move(store)), profile_(std::move(profile)) {}
  // Replaces the error's message with "interrupted" if a signal cancelled the call.
  [[nodiscard]] base::Error with_interrupt_message(base::Error error) const;

  Settings settings_;
  ProfileStore store_;
  Profile profile_;
  std::optional<tls::Trust> tls_;
  std::unique_ptr<client::Client> client_;
  InterruptHandler::SharedSignal interrupt_signal_;
  bool has_reported_write_ = false;
  bool has_written_ = false;
  std::optional<std::string> lost_secret_advice_;
};

}  // namespace parley::cli
