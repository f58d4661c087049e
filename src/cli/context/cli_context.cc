#include "cli/context/cli_context.h"

#include <fmt/format.h>

#include <limits>
#include <memory>

#include "base/ensure.h"
#include "base/limits.h"
#include "base/net/address.h"
#include "base/text/shell_quoting.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/context/connection_diagnosis.h"
#include "tls/certificate_files.h"

namespace parley::cli {
namespace {

constexpr const char* kDefaultServer = "127.0.0.1:7700";
// A call gives up after all servers have refused connections for this long, unless it is a write whose
// outcome is unknown. The timeout is short enough to give the user a quick error, and long enough for a
// starting node to open its port.
constexpr std::chrono::milliseconds kAllUnreachableTimeout{1'000};

base::Error profile_error(std::string message) {
  return base::refused(base::Code::failed_precondition, "PROFILE", std::move(message));
}

// Returns the CAs to trust, or nullopt for a connection without TLS. The first rule that applies decides:
// 1. With --authority, the CAs in that file are trusted. Combining it with --tls=false is an error.
// 2. TLS is off with --tls=false, or if --tls is absent and the profile does not use TLS.
// 3. With both --tls and --servers, the system's CAs are trusted.
// 4. Otherwise the profile's CAs are trusted, or the system's if the profile has none.
base::Result<std::optional<tls::Trust>> select_tls_trust(const Settings& settings, const Profile& profile) {
  if (!settings.ca_file.empty()) {
    if (settings.tls == false) {
      return std::unexpected(usage_error("--authority cannot be combined with --tls=false"));
    }
    const auto trust = tls::load_trust(settings.ca_file);
    if (!trust) {
      return std::unexpected(usage_error("--authority: " + trust.error()));
    }
    return *trust;
  }
  if (!settings.tls.value_or(profile.tls)) {
    return std::nullopt;
  }
  const bool overrides_profile = settings.tls.has_value() && !settings.servers.empty();
  return tls::Trust{.authorities_pem = overrides_profile ? "" : profile.ca_pem};
}

struct LoadedProfile {
  ProfileStore store{{}, {}};
  Profile profile;
};

base::Result<LoadedProfile> load_profile(const std::string& name) {
  auto folder = profile_folder();
  if (!folder) {
    return std::unexpected(profile_error(folder.error()));
  }
  ProfileStore store(*std::move(folder), name);
  auto profile = store.load();
  if (!profile) {
    return std::unexpected(profile_error(profile.error()));
  }
  for (const std::string& server : profile->servers) {
    if (const auto address = base::parse_address(server); !address) {
      return std::unexpected(
          profile_error(fmt::format("{}: servers: {}", store.file().string(), address.error())));
    }
  }
  return LoadedProfile{std::move(store), *std::move(profile)};
}

std::string format_command_prefix(const Settings& settings) {
  std::string prefix = "parley";
  if (settings.profile != Settings().profile) {
    prefix += " --profile " + settings.profile;
  }
  if (!settings.servers.empty()) {
    prefix +=
        " --servers " + base::quote_for_shell_if_needed(fmt::to_string(fmt::join(settings.servers, ",")));
  }
  if (!settings.ca_file.empty()) {
    prefix += " --authority " + base::quote_for_shell_if_needed(settings.ca_file);
  } else if (settings.tls.has_value()) {
    prefix += *settings.tls ? " --tls" : " --tls=false";
  }
  return prefix;
}

}  // namespace

base::Result<CliContext> CliContext::open(Settings settings, ProfileUse use) {
  LoadedProfile loaded;
  if (use != ProfileUse::none) {
    auto found = load_profile(settings.profile);
    if (found) {
      loaded = *std::move(found);
    } else if (use == ProfileUse::required) {
      return std::unexpected(found.error());
    }
  }
  auto trust = select_tls_trust(settings, loaded.profile);
  if (!trust) {
    return std::unexpected(trust.error());
  }
  CliContext context(std::move(settings), std::move(loaded.store), std::move(loaded.profile));
  context.tls_ = *std::move(trust);
  return context;
}

std::chrono::milliseconds CliContext::timeout() const {
  return std::chrono::milliseconds(static_cast<std::int64_t>(settings_.timeout_s * 1000));
}

PasswordSource CliContext::password_source() const {
  return settings_.password_stdin ? PasswordSource::standard_input : PasswordSource::terminal;
}

std::vector<std::string> CliContext::servers() const {
  if (!settings_.servers.empty()) {
    return settings_.servers;
  }
  return profile_.servers.empty() ? std::vector<std::string>{kDefaultServer} : profile_.servers;
}

client::ClientOptions CliContext::client_options() const {
  client::ClientOptions options;
  for (const std::string& server : servers()) {
    const auto address = base::parse_address(server);
    base::ensure(address.has_value(), "server addresses were validated when they were read");
    options.servers.push_back(*address);
  }
  if (can_be_sent_as_token(profile_.token)) {
    options.token = profile_.token;
  }
  options.timeout = timeout();
  options.tls = tls_;
  return options;
}

client::Client& CliContext::client() {
  if (!client_) {
    client_ = std::make_unique<client::Client>(client_options());
  }
  return *client_;
}

std::string CliContext::command_prefix() const { return format_command_prefix(settings_); }

std::string CliContext::command_prefix_for_new_profile(const std::string& name) const {
  Settings settings{.servers = servers(), .profile = name, .ca_file = settings_.ca_file};
  if (tls_) {
    settings.tls = true;
    if (settings.ca_file.empty() && !tls_->authorities_pem.empty()) {
      // A profile stores the CA's certificate but not the file's path, so suggest the file's usual name.
      settings.ca_file = "authority.crt";
    }
  }
  return format_command_prefix(settings);
}

void CliContext::allow_slow_attempts() {
  client::ClientOptions options = client_options();
  options.attempt_timeout = options.timeout;
  client_ = std::make_unique<client::Client>(std::move(options));
}

bool CliContext::require_login() const {
  if (can_be_sent_as_token(profile_.token)) {
    return true;
  }
  const bool is_default = settings_.profile == Settings().profile;
  const std::string profile_note = is_default ? "" : fmt::format(" with profile \"{}\"", settings_.profile);
  const std::string message = profile_.token.empty()
                                  ? fmt::format("not logged in{}; run: {} login NAME, or register NAME",
                                                profile_note, command_prefix())
                                  : fmt::format("the session in {} is not valid; log in again: {} login NAME",
                                                store_.file().string(), command_prefix());
  print_error(base::refused(base::Code::unauthenticated, "NOT_LOGGED_IN", message), json());
  return false;
}

base::Result<void> CliContext::check_profile_writable() const {
  if (const auto prepared = store_.prepare(); !prepared) {
    return std::unexpected(profile_error(prepared.error()));
  }
  return {};
}

base::Result<ReservedProfileFile> CliContext::reserve_profile_file() const {
  Profile largest{.servers = servers(),
                  .account = std::string(base::kMaxNameBytes, 'x'),
                  .account_id = std::numeric_limits<std::int64_t>::max(),
                  .token = std::string(kMaxTokenBytes, 'x'),
                  .tls = tls_ || profile_.tls,
                  .ca_pem = profile_.ca_pem + (tls_ ? tls_->authorities_pem : "")};
  // The reserved file must be large enough for both save_login(), which stores the current list of servers,
  // and clear_login(), which keeps the profile's old list.
  largest.servers.insert(largest.servers.end(), profile_.servers.begin(), profile_.servers.end());
  auto profile_file = store_.reserve_file(largest);
  if (!profile_file) {
    return std::unexpected(profile_error(profile_file.error()));
  }
  return *std::move(profile_file);
}

base::Result<void> CliContext::save_login(ReservedProfileFile& profile_file, const v1::Account& account,
                                          const std::string& token) {
  profile_.servers = servers();
  profile_.account = account.name();
  profile_.account_id = account.id();
  profile_.token = token;
  profile_.tls = tls_.has_value();
  profile_.ca_pem = tls_ ? tls_->authorities_pem : "";
  if (const auto saved = profile_file.commit(profile_); !saved) {
    return std::unexpected(profile_error(
        fmt::format("the session could not be saved: {}; run parley login {} to start a new one",
                    saved.error(), account.name())));
  }
  return {};
}

base::Result<void> CliContext::clear_login(ReservedProfileFile& profile_file) {
  profile_.account.clear();
  profile_.account_id = 0;
  profile_.token.clear();
  if (const auto saved = profile_file.commit(profile_); !saved) {
    return std::unexpected(
        profile_error("the session could not be removed from the profile: " + saved.error()));
  }
  return {};
}

void CliContext::report_profile_error(const base::Error& error) const {
  if (has_written_) {
    print_error_after_write(error, json());
  } else {
    print_error(error, json());
  }
}

client::CallOptions CliContext::call_options(Progress& progress) {
  client::CallOptions options;
  interrupt_signal_ = progress.interrupt_handler().first_signal();
  options.stop = progress.interrupt_handler().stop_token();
  options.unreachable_timeout = kAllUnreachableTimeout;
  options.on_retry = [&progress, as_json = json(),
                      was_reported = std::make_shared<bool>(false)](const client::RetryInfo& retry) {
    const bool is_unknown = retry.error.outcome == base::Outcome::unknown;
    const std::string line = describe_retry(retry.server, retry.error);
    if (is_unknown && !std::exchange(*was_reported, true)) {
      progress.print_notice(as_json ? retry_json(retry.server, retry.error) : "parley: " + line);
    }
    progress.set_text(line);
  };
  return options;
}

base::Error CliContext::with_interrupt_message(base::Error error) const {
  if (error.code == base::Code::cancelled && interrupt_signal() != 0) {
    error.message = "interrupted";
  }
  return error;
}

ExitCode CliContext::fail(const base::Error& failure) const {
  base::Error error = with_interrupt_message(failure);
  const bool is_unreachable = error.reason == "NO_CONNECTION" && interrupt_signal() == 0;
  if (is_unreachable) {
    error.message = explain_connection_failure(error.message, client_options().servers, tls_);
  }
  if (json()) {
    print_error(error, true);
  } else if (exit_code_of(error) == ExitCode::unavailable) {
    print_diagnostic("unavailable: " + describe(error));
    if (is_unreachable && settings_.servers.empty() && profile_.servers.empty()) {
      print_diagnostic(
          "if your nodes are at other addresses, specify them with --servers HOST:PORT,HOST:PORT,...");
    }
  } else {
    print_error(error, false);
  }
  return exit_code_of(error);
}

ExitCode CliContext::fail_usage(const std::string& message) const { return fail(usage_error(message)); }

ExitCode CliContext::report_unknown_outcome(const client::Unknown& unknown, std::string_view advice) const {
  const base::Error error = with_interrupt_message(unknown.error);
  if (json()) {
    print_stderr(to_json(error, advice.empty() ? unknown.request_id : ""));
    return ExitCode::unknown;
  }
  print_diagnostic("outcome unknown: the write may have been applied, or may still be applied: " +
                   describe(error));
  if (!advice.empty()) {
    print_diagnostic(advice);
  } else if (!unknown.request_id.empty()) {
    // An option that is appended after "--" becomes part of the text. Such a retry would get a new request
    // id, and so would send the message a second time.
    const char* const placement =
        settings_.has_double_dash_anywhere ? "; put that option before -- and before any text" : "";
    print_diagnostic("to retry safely, run the same command with --request-id " + unknown.request_id +
                     " (the write is never applied twice)" + placement);
  } else {
    print_diagnostic("it is safe to run the same command again");
  }
  return ExitCode::unknown;
}

}  // namespace parley::cli
