// The commands `cluster backups` and `cluster confirm-restore`. The first of them lists, starts and verifies
// scheduled backups.
#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <thread>

#include "base/os/read_file.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/stored_backups.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/context/node_settings.h"
#include "cli/context/unreadable_keys.h"

namespace parley::cli {
namespace {

struct BackupsArgs {
  std::string action = "list";
  std::string name;
  std::string data;
  std::string config_file;
  SettingValues overrides;  // The settings that the command line gives. An empty value means "not given".
};

// Reads the settings file that the command line names, or else the default one. If the default file is
// missing or unreadable, returns empty settings instead of an error.
std::expected<SettingValues, std::string> read_backup_settings_file(const BackupsArgs& args) {
  const std::string path = args.config_file.empty() ? default_settings_file() : args.config_file;
  if (args.config_file.empty() && ::access(path.c_str(), R_OK) != 0) {
    return SettingValues();
  }
  const auto text = base::read_text_file(path);
  if (!text) {
    return std::unexpected(text.error());
  }
  auto settings = parse_node_settings(*text);
  return settings ? settings : std::unexpected(path + ": " + settings.error());
}

// Returns the data folder of the node that the command refers to.
std::string data_folder_for(const BackupsArgs& args, const SettingValues& settings) {
  return local_data_folder(args.data.empty() && !args.config_file.empty() ? value_of(settings, "data")
                                                                          : args.data);
}

// Returns the status of the scheduled backups, as the node in `data_folder` reports it. Returns nullopt if no
// node responds there, or if that node has no scheduled backups.
std::optional<v1::BackupStatus> find_backup_schedule(const std::string& data_folder) {
  constexpr std::chrono::seconds kTimeout{2};
  auto admin = client::AdminClient::connect(data_folder);
  if (!admin) {
    return std::nullopt;
  }
  const auto response = admin->read<v1::GetBackupStatusResponse>(v1::GetBackupStatusRequest(), {kTimeout});
  return response && !response->backups().location().empty() ? std::optional(response->backups())
                                                             : std::nullopt;
}

// Returns true if the node in `data_folder` reports that its cluster is a rehearsal.
bool is_local_node_a_rehearsal(const std::string& data_folder) {
  // Before it responds, the node may wait 2 seconds for the health report of a member that is down.
  constexpr std::chrono::seconds kTimeout{4};
  auto admin = client::AdminClient::connect(data_folder);
  if (!admin) {
    return false;
  }
  const auto response = admin->read<v1::GetHealthResponse>(v1::GetHealthRequest(), {kTimeout});
  return response && response->restore_unconfirmed();
}

ExitCode list_or_verify_backups(CliContext& context, const BackupsArgs& args, const SettingValues& settings) {
  StoredBackups stored{.outgoing_proxy = value_of(settings, "outgoing-proxy"),
                       .schedule = find_backup_schedule(data_folder_for(args, settings))};
  stored.settings = backup_repository::read_repository_settings([&](std::string_view setting) {
    const std::string key(setting);
    const std::string given = value_of(args.overrides, key);
    return given.empty() ? value_of(settings, key) : given == "none" ? "" : given;
  });
  std::string& location = stored.settings.location;
  if (stored.schedule && value_of(args.overrides, "backup-to").empty()) {
    location = stored.schedule->location();
  }
  if (location.empty() || location == "off") {
    return context.fail_usage(
        "no location for backups is set; name a folder or s3://BUCKET/PREFIX, or the node's settings with "
        "--config; to schedule backups, set backup-to in those settings");
  }
  if (stored.schedule && stored.schedule->location() != location) {
    stored.schedule.reset();
  }
  if (std::error_code ignored; std::filesystem::is_regular_file(location, ignored)) {
    return context.fail_usage(fmt::format(
        "{0} is not a folder; to check a backup file, run `parley cluster backup --verify {0}`", location));
  }
  if (const auto checked = backup_repository::check_settings(stored.settings); !checked) {
    const auto& [key, message] = checked.error();
    return context.fail_usage((key == "backup-to" ? "LOCATION" : "--" + key) + ": " + message);
  }
  stored.is_rehearsal =
      stored.schedule && !context.json() && is_local_node_a_rehearsal(data_folder_for(args, settings));
  return args.action == "verify" ? verify_stored_backups(context, stored, args.name)
                                 : list_stored_backups(context, stored);
}

// Polls until backup attempt number `attempt` has ended. A running backup may take any time, but the wait
// fails if no node is making a backup for two minutes.
base::Result<v1::BackupStatus> wait_for_backup(client::AdminClient& admin,
                                               const client::AdminCallOptions& call, std::uint64_t attempt,
                                               Progress& progress) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::minutes kLongestIdleTime{2};
  constexpr std::chrono::milliseconds kPollInterval{100};
  for (Clock::time_point last_active = Clock::now();; std::this_thread::sleep_for(kPollInterval)) {
    const auto response = admin.read<v1::GetBackupStatusResponse>(v1::GetBackupStatusRequest(), call);
    if (!response) {
      return std::unexpected(response.error());
    }
    const v1::BackupStatus& status = response->backups();
    if (status.finished_attempts() >= attempt) {
      return status;
    }
    if (status.running_node_id() != 0) {
      last_active = Clock::now();
      progress.set_text(fmt::format("node {} is making a backup", status.running_node_id()));
    } else if (Clock::now() - last_active > kLongestIdleTime) {
      return std::unexpected(base::refused(base::Code::unavailable, "NO_BACKUP",
                                           "no node is healthy enough to make the backup, which stays due; "
                                           "parley cluster doctor shows why"));
    }
  }
}

ExitCode back_up_now(CliContext& context, const std::string& data_folder) {
  Progress progress("waiting for the backup to begin");
  auto admin = connect_to_local_node(context, data_folder);
  if (!admin) {
    return admin.error();
  }
  const client::AdminCallOptions call{.timeout = context.timeout(),
                                      .stop = context.call_options(progress).stop};
  const auto started = admin->read<v1::StartBackupResponse>(v1::StartBackupRequest(), call);
  const auto status = started ? wait_for_backup(*admin, call, started->attempt(), progress)
                              : std::unexpected(started.error());
  progress.end();
  if (started && !status && call.stop.stop_requested()) {
    print_error(base::outcome_unknown(
                    base::Code::cancelled, "INTERRUPTED",
                    "stopped waiting; the backup continues, and parley cluster backups shows its result"),
                context.json());
    return ExitCode::unavailable;
  }
  if (!status) {
    return context.fail(status.error());
  }
  if (!status->last_error().empty()) {
    return context.fail(
        base::refused(base::Code::internal, "BACKUP_FAILED", "the backup failed on " + status->last_error()));
  }
  if (!status->warning().empty()) {
    print_warning("BACKUP_WARNING", status->warning(), context.json());
  }
  print_line(context.json()
                 ? to_json(*status)
                 : fmt::format("node {} wrote and verified the backup {} in {}, which added {}",
                               status->last_good_node_id(), base::escape_line(status->last_good_name()),
                               base::escape_line(status->places().empty() ? status->location()
                                                                          : status->places(0).location()),
                               base::format_size(status->last_good_written_bytes())));
  return ExitCode::done;
}

ExitCode run_backups_command(CliContext& context, const BackupsArgs& args) {
  if (!args.name.empty() && args.action != "verify") {
    return context.fail_usage("--name applies only to verify");
  }
  const auto settings = read_backup_settings_file(args);
  if (!settings) {
    return context.fail_usage(settings.error());
  }
  if (args.action != "now") {
    return list_or_verify_backups(context, args, *settings);
  }
  if (std::ranges::any_of(args.overrides, [](const auto& given) { return !given.second.empty(); })) {
    return context.fail_usage("now uses the running node's settings, so it takes no location and no keys");
  }
  return back_up_now(context, data_folder_for(args, *settings));
}

void warn_about_keys(KeyChange change, bool as_json) {
  if (change == KeyChange::unknown) {
    print_warning("KEYS_NOT_CHECKED", kKeysNotCheckedWarning, as_json);
  } else if (change == KeyChange::still_unreadable) {
    print_warning("KEYS_UNREADABLE", kKeysUnreadableWarning, as_json);
  } else if (change == KeyChange::replaced) {
    print_warning(
        "KEYS_REPLACED",
        "this cluster could not decrypt its keys for push, webhooks and logins, and has replaced them. If "
        "you use single sign-on, enter the client secret again with parley admin sso set "
        "--client-secret-file FILE. Run parley admin hook rotate ID for every outgoing hook and slash "
        "command. People who use an authenticator app need a recovery code, a passkey or parley admin "
        "reset-second-factor. Browsers get pushes again when the web app is next opened.",
        as_json);
  }
}

ExitCode confirm_restore(CliContext& context, const std::string& data) {
  auto admin = connect_to_local_node(context, data);
  if (!admin) {
    return admin.error();
  }
  Progress progress("confirming");
  const client::AdminCallOptions call{.timeout = context.timeout(),
                                      .stop = context.call_options(progress).stop};
  const auto check_keys = [&] {
    const auto health = admin->read<v1::GetHealthResponse>(v1::GetHealthRequest(), call);
    return health ? key_state_of(*health) : KeyState::unknown;
  };
  const KeyState before = check_keys();
  const auto outcome = admin->write<v1::ConfirmRestoreResponse>(v1::ConfirmRestoreRequest(), call);
  progress.end();
  const ExitCode code = context.finish_write(outcome, [](const v1::ConfirmRestoreResponse& response) {
    print_line(response.was_unconfirmed()
                   ? "this cluster now replaces the original one, and resumes backups and outgoing requests"
                   : "this cluster is already confirmed, or was never restored");
  });
  // ConfirmRestore never replaces readable keys, so they need no second check.
  if (code == ExitCode::done && before != KeyState::readable) {
    warn_about_keys(infer_key_change(before, check_keys()), context.json());
  }
  return code;
}

void add_backups_command(Command& cluster) {
  const auto args = std::make_shared<BackupsArgs>();
  Command& command = add_command(cluster, "backups", "List or verify the scheduled backups, or make one now",
                                 "parley cluster backups\n  parley cluster backups now\n  parley cluster "
                                 "backups verify /var/backups/parley");
  command.arguments = {{.name = "ACTION",
                        .arity = Arity::optional,
                        .help = "list (the default), now or verify; list and verify need no running node",
                        .parse = args::choice_into(args->action, {"list", "now", "verify"})},
                       {.name = "LOCATION",
                        .arity = Arity::optional,
                        .help = "A folder or s3://BUCKET/PREFIX (default: the node's setting backup-to)",
                        .parse = path_into(args->overrides["backup-to"])}};
  command.options = {{.name = "--name",
                      .value_name = "NAME",
                      .help = "Verify only this backup",
                      .parse = text_into(args->name)},
                     data_option(args->data),
                     {.name = "--config",
                      .value_name = "FILE",
                      .help = "The node's settings, which the options below override (default "
                              "$PARLEYD_CONFIG, or /etc/parley/parleyd.toml)",
                      .parse = path_into(args->config_file)}};
  const auto add_setting = [&](const std::string& key, const char* value_name, const char* help) {
    command.options.push_back({.name = "--" + key,
                               .value_name = value_name,
                               .help = help,
                               .parse = path_into(args->overrides[key])});
  };
  add_setting("backup-key-file", "FILE", "The key of encrypted backups, or none to ignore the node's key");
  add_setting("s3-endpoint", "URL", "The S3 server");
  add_setting("s3-region", "NAME", "The bucket's region");
  add_setting("s3-credentials-file", "FILE", "The access key id and secret for the S3 server");
  add_setting("s3-ca", "FILE", "The CA that issued the S3 server's certificate, in PEM format");
  set_handler(command, [args](CliContext& context) { return run_backups_command(context, *args); });
}

}  // namespace

void add_scheduled_backup_commands(Command& cluster) {
  add_backups_command(cluster);
  const auto data = std::make_shared<std::string>();
  Command& confirming = add_command(
      cluster, "confirm-restore",
      "Declare that this restored or recovered cluster replaces the original, so that backups, pushes and "
      "other outgoing requests resume",
      "parley cluster confirm-restore");
  confirming.footer =
      "If the cluster cannot decrypt its keys for push, webhooks and logins, this command replaces them.\n"
      "Run parley cluster doctor first to see whether that is the case. During a CA rotation, the keys are\n"
      "not replaced, so run this command again when the rotation has finished.\n\n" +
      confirming.footer;
  confirming.options = {data_option(*data)};
  set_handler(confirming, [data](CliContext& context) { return confirm_restore(context, *data); });
}

}  // namespace parley::cli
