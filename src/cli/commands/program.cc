#include "cli/commands/program.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <string_view>
#include <tuple>
#include <vector>

#include "args/command_line.h"
#include "args/help.h"
#include "args/program.h"
#include "base/os/standard_descriptors.h"
#include "base/version.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/help_groups.h"
#include "cli/context/node_settings.h"
#include "cli/process/library_logs.h"
#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

ParseStatus parse_profile_name(std::string& into, const std::string& name) {
  if (!is_profile_name(name)) {
    return std::unexpected(
        "a profile name must be 1 to 32 characters from a-z A-Z 0-9 . _ - and must not start with a dot");
  }
  into = name;
  return {};
}

void add_global_options(Command& program, Settings& settings) {
  program.options = {
      {.name = "--servers",
       .value_name = "HOST:PORT,...",
       .help = "The nodes to connect to; any one is enough; saved at login (default 127.0.0.1:7700)",
       .parse = addresses_into(settings.servers),
       .is_repeatable = true},
      {.name = "--tls",
       .value_name = {},
       .help = "Connect with TLS and trust the system's CAs; saved at login",
       .parse = [&settings](const std::string& value) { return flag_into(settings.tls.emplace())(value); },
       .may_follow_text = false},
      {.name = "--authority",
       .value_name = "FILE",
       .help = "Connect with TLS and trust the CA certificate in FILE; saved at login",
       .parse = path_into(settings.ca_file),
       .may_follow_text = false},
      {.name = "--profile",
       .value_name = "NAME",
       .help = "The profile to use; each profile stores its own servers and session",
       .parse = [&settings](const std::string& name) { return parse_profile_name(settings.profile, name); }},
      {.name = "--timeout",
       .value_name = "SECONDS",
       .help = "Give up after this many seconds (default 10)",
       .parse =
           [&settings](const std::string& seconds) {
             settings.is_timeout_given = true;
             return number_into(settings.timeout_s, 0.001, 86'400)(seconds);
           }},
      {.name = "--json",
       .value_name = {},
       .help = "Print results and errors as JSON, one object per line",
       .parse = flag_into(settings.json)},
      {.name = "--password-stdin",
       .value_name = {},
       .help = "Read passwords and one-time codes from standard input, one per line",
       .parse = flag_into(settings.password_stdin),
       .may_follow_text = false}};
}

// Looks for --json without the parser, so that an invalid command line can also be reported as JSON.
bool wants_json(const std::vector<std::string>& words) {
  for (const std::string_view word : words) {
    if (word == "--") {
      return false;
    }
    if (word == "--json" || word == "--json=true") {
      return true;
    }
  }
  return false;
}

ExitCode report_usage_error(const args::ParsedCommandLine& parsed, bool as_json) {
  const std::string program = parsed.path.front()->name;
  const std::string hint =
      "see " + program + " --help" +
      (parsed.path.size() == 1 ? "" : " and " + args::full_command_name(parsed.path) + " --help");
  if (as_json) {
    print_error(usage_error(parsed.error + "; " + hint), true);
  } else {
    print_diagnostic(parsed.error);
    print_stderr(hint);
  }
  return ExitCode::usage;
}

// Decides whether the command needs the user's profile. An operator's commands do not, because they need no
// login. These commands must also work from cron or as the system user that runs parleyd. There, the HOME
// folder, which normally holds the profile, may be missing or unreadable.
ProfileUse profile_use(const args::ParsedCommandLine& parsed) {
  const auto data = parsed.option_values.find("--data");
  const bool has_data = data != parsed.option_values.end() && !data->second.empty();
  const std::string command = args::full_command_name(parsed.path);
  if (command == "parley cluster status") {
    // With a login, `cluster status --data` also queries the other nodes.
    return has_data ? ProfileUse::optional : ProfileUse::required;
  }
  const bool is_local = has_data || command.starts_with("parley cluster ") || command == "parley setup" ||
                        command == "parley import";
  return is_local ? ProfileUse::none : ProfileUse::required;
}

// `admin` and `cluster status` work either with a login or with --data. This function sets --data to the
// result of find_installed_data_folder() if the user has selected nothing else: no login, no --data, no
// --profile, and no server on the command line or in the profile.
void default_to_installed_node(const args::ParsedCommandLine& parsed, const Settings& settings,
                               const Profile& profile) {
  const std::string name = args::full_command_name(parsed.path);
  const bool has_two_ways = name.starts_with("parley admin ") || name == "parley cluster status";
  if (!has_two_ways || parsed.has("--data") || parsed.has("--profile") || !settings.servers.empty() ||
      !profile.servers.empty() || !profile.token.empty()) {
    return;
  }
  const std::string folder = find_installed_data_folder();
  for (const Command* command : parsed.path) {
    const auto data = std::ranges::find(command->options, "--data", &Option::name);
    if (data != command->options.end() && !folder.empty()) {
      std::ignore = data->parse(folder);
    }
  }
}

// ExitCode::unavailable means that the command had no effect. But a command with --request-id retries an
// earlier attempt. That attempt may have taken effect, even if the retry fails early, for example while
// looking up a room. So if such a command ends with ExitCode::unavailable and no signal interrupted it, this
// function reports an unknown outcome. In all other cases it returns `code`.
ExitCode report_unfinished_retry(const CliContext& context, const args::ParsedCommandLine& parsed,
                                 ExitCode code) {
  const auto request_id = parsed.option_values.find("--request-id");
  if (code != ExitCode::unavailable || request_id == parsed.option_values.end() ||
      context.interrupt_signal() != 0) {
    return code;
  }
  return context.report_unknown_outcome(
      {base::outcome_unknown(base::Code::unavailable, "RETRY_UNFINISHED",
                             "this retry could not find out whether the earlier attempt took effect"),
       request_id->second});
}

// Warns if a retry with --request-id was refused before it sent its write. The earlier attempt may be the
// cause, for example because it has deleted the room that the retry looks up. With --json there is no
// warning, because scripts read the error from the last line.
void warn_if_retry_was_refused_early(const CliContext& context, const args::ParsedCommandLine& parsed,
                                     ExitCode code) {
  const bool is_refused = code == ExitCode::refused || code == ExitCode::usage;
  if (is_refused && parsed.has("--request-id") && !context.has_reported_write() && !context.json()) {
    print_diagnostic(
        "an earlier attempt with this request id may have taken effect, for example by deleting a room or "
        "bot that this retry then cannot find; check whether it took effect, or correct the error and retry "
        "with the same id");
  }
}

// Determines how the process exits after the command has returned `code`, and reports a failure to print to
// standard output. The first rule that applies decides:
// - If a signal interrupted the command and `code` is ExitCode::unavailable, the process terminates by that
//   signal, so that a surrounding shell loop stops too.
// - If printing worked, the result is `code`.
// - If printing failed and the output held a new secret (see record_printed_secret()), the result is
//   ExitCode::usage, because the secret is lost.
// - If the command's change in the cluster succeeded (see has_written()), the result is `code`. A failure
//   code would make a script retry, and so repeat that change.
// - Otherwise ExitCode::done becomes ExitCode::usage, and other codes stay as they are.
ExitCode final_exit_code(const CliContext& context, ExitCode code) {
  if (code == ExitCode::unavailable && context.interrupt_signal() != 0) {
    terminate_by_signal(context.interrupt_signal());
  }
  if (std::ferror(stdout) == 0) {
    return code;
  }
  if (const auto& advice = context.lost_secret_advice()) {
    print_error_after_write(
        usage_error("cannot write to standard output, so the new secret is lost; " + *advice),
        context.json());
    return ExitCode::usage;
  }
  const base::Error error = usage_error("cannot write to standard output");
  if (context.has_written()) {
    print_error_after_write(error, context.json());
    return code;
  }
  print_error(error, context.json());
  return code == ExitCode::done ? ExitCode::usage : code;
}

}  // namespace

Command& add_command(Command& parent, const std::string& name, const std::string& help,
                     const std::string& example) {
  return parent.subcommands.emplace_back(
      Command{.name = name, .help = help, .footer = "Example:\n  " + example});
}

Argument conversation_argument(ValueParser parse, Arity arity) {
  return {.name = "NAME",
          .arity = arity,
          .help = "An account name, '#room', or a group such as bob,cy",
          .parse = std::move(parse),
          .hint_if_missing = kUnquotedRoomHint};
}

Option stale_option(bool& into) {
  return {
      .name = "--stale",
      .value_name = {},
      .help = "Read the node's local state without contacting the other nodes; the result may be out of date",
      .parse = flag_into(into)};
}

Option preview_option(bool& into) {
  return {.name = "--preview",
          .value_name = {},
          .help = "Read a public room without joining it, unless the room hides its past",
          .parse = flag_into(into)};
}

void add_request_id_option(Command& command, std::string& request_id) {
  command.options.push_back({.name = "--request-id",
                             .value_name = "UUID",
                             .help = "Retry a write whose outcome was unknown; it is never applied twice",
                             .parse = request_id_into(request_id)});
}

ExitCode run(int argc, char** argv) {
  base::reserve_standard_descriptors();
  silence_libraries();
  Settings settings;
  Command program{.name = "parley",
                  .help = "The command-line client for Parley, a replicated team chat.",
                  .footer =
                      "Results go to standard output, and errors to standard error.\n"
                      "Exit codes: 0 done, 1 refused, 2 usage, 3 unavailable, 4 outcome unknown.\n"
                      "Run `parley COMMAND --help` or `parley help COMMAND` for help on a command.",
                  .version = base::version()};
  add_global_options(program, settings);
  add_account_commands(program);
  add_second_factor_commands(program);
  add_message_commands(program);
  add_edit_and_search_commands(program);
  add_activity_commands(program);
  add_preference_commands(program);
  add_devices_command(program);
  add_file_commands(program);
  add_room_commands(program);
  add_people_commands(program);
  add_watch_command(program);
  add_chat_command(program);
  add_export_command(program);
  add_setup_command(program);
  add_admin_commands(program);
  add_cluster_commands(program);
  add_import_command(program);
  add_open_command(program);
  add_bench_command(program);
  add_demo_command(program);
  group_commands(program);
  const std::vector<std::string> words = args::words_of(argc, argv);
  const args::ParsedCommandLine parsed = args::parse_command_line(program, words);
  switch (parsed.action) {
    case args::ParseAction::help:
      fmt::print("{}", args::format_help(parsed.path));
      return ExitCode::done;
    case args::ParseAction::version:
      print_line(fmt::format("parley {}", base::version()));
      return ExitCode::done;
    case args::ParseAction::error:
      return report_usage_error(parsed, wants_json(words));
    case args::ParseAction::run:
      break;
  }
  settings.has_double_dash = parsed.has_double_dash;
  settings.has_double_dash_anywhere = std::ranges::contains(words, std::string_view("--"));
  auto context = CliContext::open(settings, profile_use(parsed));
  if (!context) {
    print_error(context.error(), settings.json);
    return exit_code_of(context.error());
  }
  default_to_installed_node(parsed, settings, context->profile());
  const ExitCode code = handler_of(*parsed.path.back())(*context);
  warn_if_retry_was_refused_early(*context, parsed, code);
  return final_exit_code(*context, report_unfinished_retry(*context, parsed, code));
}

}  // namespace parley::cli
