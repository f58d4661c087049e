#include "cli/setup/installation.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <csignal>
#include <ctime>
#include <filesystem>
#include <sstream>
#include <tuple>

#include "base/membership_record.h"
#include "base/os/read_file.h"
#include "base/os/temporary_folder.h"
#include "cli/launcher/child_process.h"
#include "cli/setup/chat_address.h"
#include "cli/setup/inspection.h"
#include "cli/setup/leader_wait.h"
#include "cli/setup/local_node.h"
#include "cli/setup/network_probes.h"
#include "cli/setup/node_service.h"
#include "cli/setup/programs.h"
#include "cli/setup/undo_log.h"
#include "tls/certificate_files.h"

namespace parley::cli::setup {
namespace {

constexpr const char* kUnitOverrideFolder = "/etc/systemd/system/parleyd.service.d";

ServiceUser current_user() { return {::geteuid(), ::getegid()}; }

// Returns a path that does not exist yet: `prefix`, the current date and time, and if necessary a number.
std::string unused_dated_path(const std::string& prefix) {
  const std::string dated = fmt::format("{}{:%Y%m%d-%H%M%S}", prefix, fmt::gmtime(std::time(nullptr)));
  std::string path = dated;
  for (int number = 2; ::access(path.c_str(), F_OK) == 0; ++number) {
    path = fmt::format("{}-{}", dated, number);
  }
  return path;
}

std::vector<std::string> list_set_aside_folders(const std::string& data) {
  std::vector<std::string> folders;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(data, ignored)) {
    if (entry.path().filename().string().starts_with("set-aside-")) {
      folders.push_back(entry.path());
    }
  }
  return folders;
}

// Returns the name of an entry of `folder` that begins with none of `own_prefixes`, or an empty string.
// Hidden entries and lost+found do not count, because file systems create them.
std::string find_foreign_entry(const std::string& folder, const std::vector<std::string_view>& own_prefixes) {
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(folder, ignored)) {
    std::string name = entry.path().filename();
    if (!name.starts_with('.') && name != "lost+found" &&
        std::ranges::none_of(own_prefixes, [&name](std::string_view own) { return name.starts_with(own); })) {
      return name;
    }
  }
  return {};
}

// Returns a warning if the backup that `parleyd --restore` describes in `output` is old. With daily backups,
// which are the default, a newer backup should then exist somewhere.
std::optional<Warning> check_backup_age(const std::string& output) {
  constexpr std::chrono::hours kOldBackupAge{25};
  std::tm made{};
  // Find the backup's creation time, which backup::describe() prints after ", made ".
  const std::size_t at = output.rfind(", made ");
  if (at == std::string::npos || ::strptime(&output[at], ", made %Y-%m-%d %H:%M:%S UTC", &made) == nullptr) {
    return std::nullopt;
  }
  const auto age =
      std::chrono::floor<std::chrono::hours>(std::chrono::seconds(std::time(nullptr) - ::timegm(&made)));
  if (age < kOldBackupAge) {
    return std::nullopt;
  }
  return Warning{
      "OLD_BACKUP",
      fmt::format(
          "this backup is {} old (made {:%Y-%m-%d %H:%M} UTC), so the restored chat lacks everything "
          "since then. A newer backup may be on another machine; `parley cluster backups list` shows "
          "those of a machine. To restore another backup, add --start-over",
          age.count() < 48 ? fmt::format("{} hours", age.count()) : fmt::format("{} days", age.count() / 24),
          made)};
}

class Installation {
 public:
  Installation(const Request& request, const Machine& machine, const Plan& plan,
               const std::optional<tls::CertificateAuthority>& cluster_ca, const Reporter& reporter)
      : request_(request),
        machine_(machine),
        paths_(machine.paths),
        plan_(plan),
        cluster_ca_(cluster_ca),
        reporter_(reporter),
        service_(machine) {}

  // Runs the steps in order, and reverses them if one fails. For a new chat, prepare_data() restricts
  // registration to invited people. The new settings make the node reachable from the network, so they are
  // written only after that step. Even a power failure therefore cannot leave a chat in which any stranger
  // can register. After a power failure, the next `parley setup` continues the installation.
  base::Result<void> run() {
    for (const auto step :
         {&Installation::stop_node_for_new_data, &Installation::make_folders,
          &Installation::warn_of_unreachable_backup_folder, &Installation::set_old_data_aside,
          &Installation::store_ca, &Installation::write_files, &Installation::check_new_settings,
          &Installation::prepare_data, &Installation::replace_settings, &Installation::start_node}) {
      auto done = reporter_.check_not_interrupted();
      done = done ? (this->*step)() : done;
      if (!done) {
        const auto running = reporter_.check_not_interrupted();
        return std::unexpected(roll_back(running ? done.error() : running.error()));
      }
    }
    // Enable the service at boot. If that fails, only warn instead of undoing the setup, because the node is
    // already running and users may have written to the chat.
    if (const auto enabled = service_.enable(); !enabled) {
      reporter_.warn({"NOT_ENABLED", "the node will not start at boot: " + enabled.error().message});
    }
    return {};
  }

 private:
  base::Error roll_back(base::Error error) {
    const auto undone = undo_.undo();
    error.outcome = undone ? base::Outcome::refused : base::Outcome::unknown;
    const std::string exceptions =
        lasting_changes_.empty() ? "" : fmt::format(", except that {}", fmt::join(lasting_changes_, " and "));
    const char* const next_step = reporter_.stop.stop_requested()
                                      ? "You can run the command again."
                                      : "Correct the problem above before you run the command again.";
    error.message += undone ? fmt::format("\nThis machine is as it was before{}. {}", exceptions, next_step)
                            : "\nNot all changes could be reversed: " + undone.error().message;
    // The failed join may have left this node in the cluster: the leader adds a node on receiving its
    // request, even if it cannot connect back to that node. This machine cannot check whether the node was
    // added. It cannot remove the node either, because only a member may remove a node. So explain to the
    // operator how to clean up.
    if (has_asked_to_join_) {
      error.message += fmt::format(
          "\nThe cluster may still list node {0} as a learner that does not respond. Running this command "
          "again replaces that entry. If you give up on this machine, run `parley cluster remove {0}` on a "
          "member. The node's log is in {1}.",
          request_.join->node.value(), service_.log_location());
    }
    return error;
  }

  // Returns the path of a temporary settings file. Setup tries the new settings in that file before it
  // replaces the real settings file.
  [[nodiscard]] std::string draft_file() const { return paths_.settings_file + ".draft"; }
  [[nodiscard]] std::string new_settings_text() const {
    return edit_node_settings(machine_.settings_text, plan_.changes);
  }

  base::Result<void> stop_node() {
    if (machine_.is_running) {
      reporter_.begin_step("Stopping the node");
    }
    return service_.stop();
  }

  // Stops the node if its data is about to change. If only settings change, the node keeps running until the
  // new settings have been checked.
  base::Result<void> stop_node_for_new_data() {
    undo_.on_undo([this] {
      return machine_.is_running && !is_node_running(paths_.data) ? service_.start({}) : base::Result<void>();
    });
    return plan_.data_step == DataStep::keep ? base::Result<void>() : stop_node();
  }

  base::Result<void> make_folders() {
    base::Result<void> made;
    // Refuse a data folder that holds another program's files. Reversing a failed setup deletes everything
    // that has appeared in the folder since the start, which could include that program's new files.
    std::vector<std::string_view> own_prefixes = {"log", "lock", "admin.sock", "set-aside-"};
    own_prefixes.insert(own_prefixes.end(), kLeftoverPrefixes.begin(), kLeftoverPrefixes.end());
    if (const std::string foreign = find_foreign_entry(paths_.data, own_prefixes);
        !machine_.has_data && !foreign.empty()) {
      return refusal(
          "FOREIGN_DATA",
          fmt::format(
              "{} contains {}, which does not belong to a Parley node; name an empty folder with --data",
              paths_.data, foreign));
    }
    if (plan_.data_step != DataStep::keep) {
      made = undo_.make_folder(paths_.data, 0700, machine_.service_user);
      made = made ? undo_.make_folder(paths_.tls, 0755, machine_.service_user) : made;
    }
    const std::string backups = backup_folder_of(plan_.settings);
    if (!made || backups.empty() || keeps_data_and_backup_location()) {
      return made;
    }
    // Give the backup folder to the service's user if it is new or empty. A folder with contents may be
    // shared with other programs, so this step does not change its owner. A restore may do so later (see
    // takes_over_backup_folder()).
    std::error_code missing;
    if (std::filesystem::is_empty(backups, missing) || missing ||
        !std::filesystem::is_directory(backups, missing)) {
      return undo_.make_folder(backups, 0700, machine_.service_user);
    }
    if (struct stat folder{}; ::stat(backups.c_str(), &folder) == 0 && !takes_over_backup_folder() &&
                              machine_.service_user.user != 0 &&
                              folder.st_uid != machine_.service_user.user) {
      reporter_.warn({"BACKUP_FOLDER", fmt::format("{} belongs to another user; backups will fail unless the "
                                                   "node's user may write to it",
                                                   backups)});
    }
    return {};
  }

  [[nodiscard]] bool keeps_data_and_backup_location() const {
    return plan_.data_step == DataStep::keep && !plan_.changes.contains("backup-to");
  }

  base::Result<void> warn_of_unreachable_backup_folder() {
    if (const std::string backups = backup_folder_of(plan_.settings);
        !keeps_data_and_backup_location() && service_.is_locked_out_of(backups)) {
      reporter_.warn(
          {"BACKUP_FOLDER",
           fmt::format(
               "backups will fail, because the node's user may not enter one of the parent folders of "
               "{0}; change that folder's permissions (`namei -l {0}` shows them), or name another "
               "location with --backup-to",
               backups)});
    }
    return {};
  }

  // Returns true if the folder from which the chat is restored should be given to the service's user. Backups
  // that were copied to this machine usually belong to root, and the node must own them to add further
  // backups. All of these must hold:
  // - The folder is also the location for new backups.
  // - The restore is not a rehearsal, or the folder is the default backup folder. During a rehearsal, the
  //   original cluster may still be using a folder that is not the default.
  // - The folder holds nothing but a backup repository.
  [[nodiscard]] bool takes_over_backup_folder() const {
    const std::string backups = backup_folder_of(plan_.settings);
    return plan_.data_step == DataStep::restore && backups == request_.restore->location &&
           (request_.restore->is_real || backups == paths_.default_backups) &&
           find_foreign_entry(backups,
                              {"parley-repository", "full-check-requested", "backups", "data", "locks"})
               .empty();
  }

  base::Result<void> set_old_data_aside() {
    // Disable the service until the new data is ready. Otherwise a reboot would start the node with an empty
    // chat and the old settings, and anyone on the network could register in that chat.
    if (request_.starts_over && plan_.data_step != DataStep::keep && machine_.uses_systemd &&
        run_program({"systemctl", "is-enabled", "parleyd"})) {
      undo_.on_undo([this] { return service_.enable(); });
      if (const auto disabled = run_program({"systemctl", "disable", "parleyd"}); !disabled) {
        return std::unexpected(disabled.error());
      }
    }
    if (plan_.sets_data_aside) {
      const std::vector<std::string> before = list_set_aside_folders(paths_.data);
      const auto moved = run_program({paths_.parleyd, "--data", paths_.data, "--set-aside"});
      for (const std::string& folder : list_set_aside_folders(paths_.data)) {
        if (std::ranges::find(before, folder) == before.end()) {
          undo_.move_back_on_undo(folder);
          reporter_.begin_step("Moving the old data to " + folder);
        }
      }
      if (!moved) {
        return std::unexpected(moved.error());
      }
    }
    if (!plan_.sets_ca_aside) {
      return {};
    }
    const std::string aside = unused_dated_path(paths_.tls + "/set-aside-");
    reporter_.begin_step("Moving the old CA to " + aside);
    std::error_code ignored;
    const std::vector<std::filesystem::path> entries(std::filesystem::directory_iterator(paths_.tls, ignored),
                                                     {});
    auto moved = undo_.make_folder(aside, 0700, current_user());
    for (const std::filesystem::path& entry : entries) {
      // Do not move a file whose path appears in a setting, such as a certificate that the operator supplied.
      const bool is_named =
          std::ranges::any_of(plan_.settings, [&](const auto& each) { return each.second == entry; });
      if (moved && !is_named && is_regular_file(entry, ignored)) {
        moved = undo_.move(entry, aside / entry.filename());
      }
    }
    return moved;
  }

  base::Result<void> store_ca() {
    if (plan_.data_step == DataStep::keep) {
      return {};
    }
    undo_.delete_additions_on_undo(paths_.tls);
    if (!plan_.needs_ca) {
      // Give the existing CA to the service's user, because the operator may have copied it here as root.
      give_to_service_user(paths_.tls);
      return {};
    }
    // If a machine has no battery-backed clock, its clock shows a date in the past from boot until NTP has
    // set the time.
    constexpr std::time_t kStartOf2025_s = 1'735'689'600;
    if (!cluster_ca_ && std::time(nullptr) < kStartOf2025_s) {
      return refusal("CLOCK",
                     "this machine's clock shows a date before 2025, so certificates would get wrong "
                     "dates; set the clock first (timedatectl set-ntp true)");
    }
    reporter_.begin_step(
        fmt::format("{} the cluster's private CA in {}", cluster_ca_ ? "Storing" : "Creating", paths_.tls));
    const std::string host = chat_address_of(plan_.settings).value_or(base::WebAddress()).host_port.host;
    const auto stored = tls::store_ca(paths_.tls, [&]() -> tls::Result<tls::CertificateAuthority> {
      return cluster_ca_ ? *cluster_ca_
                         : tls::CertificateAuthority::create({is_ip_literal(host) ? "localhost" : host},
                                                             std::time(nullptr));
    });
    return stored ? base::Result<void>() : refusal("AUTHORITY", stored.error());
  }

  // Changes the owner of `folder` and of everything in it. A failure does not stop the setup.
  void give_to_service_user(const std::string& folder) {
    const std::string owner = fmt::format("{}:{}", machine_.service_user.user, machine_.service_user.group);
    // With --changes, chown prints a line for each file whose owner it has changed.
    const auto changed = run_program({"chown", "--recursive", "--changes", owner, folder});
    if (!changed) {
      lasting_changes_.push_back("some files in " + folder + " may now belong to the node's user");
    } else if (!changed->empty()) {
      lasting_changes_.push_back(folder + " now belongs to the node's user");
    }
  }

  base::Result<void> write_files() {
    base::Result<void> written;
    for (const auto& [path, contents] : plan_.files) {
      // If the file already exists and its contents differ, rename it instead of overwriting it. The old file
      // may be the only copy of a key that older backups need. A symbolic link is renamed too, so that its
      // target stays untouched.
      std::error_code ignored;
      if (written && (std::filesystem::is_symlink(path, ignored) ||
                      base::read_regular_file(path).value_or(contents) != contents)) {
        const std::string kept = unused_dated_path(path + ".until-");
        reporter_.begin_step(fmt::format("Keeping the previous {} as {}", path, kept));
        written = undo_.move(path, kept);
      }
      written = written ? undo_.write_file(path, contents, 0600, machine_.service_user) : written;
    }
    return written && machine_.uses_systemd && !plan_.changes.empty() ? allow_folders_in_unit() : written;
  }

  // Writes a systemd drop-in file that lets the node write to the data, TLS and backup folders that the
  // operator chose. The package's systemd unit allows writes only to the default folders.
  base::Result<void> allow_folders_in_unit() {
    std::string lines;
    for (const std::string& folder : {paths_.data, paths_.tls, backup_folder_of(plan_.settings)}) {
      if (!folder.empty() && folder != kPackagedDataFolder && folder != "/etc/parley/tls" &&
          folder != paths_.default_backups) {
        std::string escaped;
        for (const char c : folder) {
          escaped.append(c == '%' ? "%" : c == '"' || c == '\\' ? "\\" : "").push_back(c);
        }
        lines += fmt::format("ReadWritePaths=\"-{}\"\n", escaped);
      }
    }
    const std::string file = std::string(kUnitOverrideFolder) + "/setup.conf";
    if (lines.empty() && ::access(file.c_str(), F_OK) != 0) {
      return {};
    }
    const auto made = undo_.make_folder(kUnitOverrideFolder, 0755, current_user());
    return made ? undo_.write_file(file, "# parley setup writes this file.\n[Service]\n" + lines, 0644,
                                   current_user())
                : made;
  }

  // Runs parleyd with the new settings in draft_file(). In parleyd's messages, the draft's path is replaced
  // with that of the real settings file, which the operator knows.
  base::Result<std::string> run_parleyd_with_draft(const char* reason, std::vector<std::string> words) {
    UndoLog draft;
    if (auto written = draft.write_file(draft_file(), new_settings_text(), 0600, machine_.service_user);
        !written) {
      return std::unexpected(written.error());
    }
    words.insert(words.begin(), {paths_.parleyd, "--config", draft_file()});
    const auto done = run_program(words, reporter_.stop);
    ::unlink(draft_file().c_str());
    if (done) {
      return *done;
    }
    std::string message = done.error().message;
    message.resize(std::min(message.find("\nRun parleyd --help"), message.size()));
    if (const std::size_t at = message.find(draft_file()); at != std::string::npos) {
      message.replace(at, draft_file().size(), paths_.settings_file + " (with the new settings)");
    }
    return refusal(reason, message);
  }

  base::Result<void> check_new_settings() {
    if (plan_.changes_nothing()) {
      return {};
    }
    const auto checked = run_parleyd_with_draft("SETTINGS", {"check-config"});
    return checked ? base::Result<void>() : std::unexpected(checked.error());
  }

  base::Result<void> prepare_data() {
    if (plan_.data_step == DataStep::keep) {
      return {};
    }
    if (plan_.data_step == DataStep::adopt) {
      reporter_.begin_step("Keeping the chat in " + paths_.data);
      return machine_.restored_from.empty() ? close_registration_in_private() : base::Result<void>();
    }
    undo_.delete_additions_on_undo(paths_.data);
    if (plan_.data_step == DataStep::restore) {
      return restore_backup();
    }
    if (!machine_.restored_from.empty()) {
      if (auto cleared = undo_.write_file(paths_.restore_marker(), "", 0644, current_user()); !cleared) {
        return cleared;
      }
    }
    if (plan_.data_step == DataStep::join) {
      return {};
    }
    reporter_.begin_step(
        fmt::format("Creating the chat in {}, with registration by invitation only", paths_.data));
    return close_registration_in_private();
  }

  base::Result<void> restore_backup() {
    const RestoreRequest& restore = *request_.restore;
    reporter_.begin_step("Restoring the backup from " + restore.location);
    std::vector<std::string> words = {"--restore", restore.location};
    if (!restore.name.empty()) {
      words.insert(words.end(), {"--restore-name", restore.name});
    }
    if (restore.skips_damaged_files) {
      words.emplace_back("--force");
    }
    const auto output = run_parleyd_with_draft("RESTORE", words);
    if (!output) {
      return std::unexpected(output.error());
    }
    // Show only the first lines of parleyd's output, which describe the backup and warn if it lacks files.
    // The remaining lines are instructions for an operator who restores by hand.
    std::istringstream lines(*output);
    for (std::string line; std::getline(lines, line) && !line.starts_with("Accounts,");) {
      if (constexpr std::string_view kWarning = "Warning: "; line.starts_with(kWarning)) {
        reporter_.warn({"FILES_LACKING", line.substr(kWarning.size())});
      } else {
        reporter_.begin_step(line);
      }
    }
    if (const auto old = check_backup_age(*output)) {
      reporter_.warn(*old);
    }
    if (takes_over_backup_folder()) {
      // Let the service's user write new backups to the folder. A failure, which is possible on a network
      // file system, does not stop the restore. `parley cluster doctor` will report the failing backups.
      give_to_service_user(restore.location);
    }
    return undo_.write_file(paths_.restore_marker(), restore.source(), 0644, current_user());
  }

  // Restricts registration to invited people, while the node is still unreachable from the network. A new
  // chat lets anyone register, and its first account becomes the admin, so a stranger could otherwise take
  // over the chat. This step runs the node briefly on random loopback ports, changes the registration mode,
  // and stops the node again.
  base::Result<void> close_registration_in_private() {
    const auto folder = base::TemporaryFolder::create("parley-setup");
    const std::vector<std::uint16_t> ports = find_free_loopback_ports(3);
    if (!folder || ports.size() < 3) {
      return refusal("NOT_STARTED", folder ? "this machine has no free ports on 127.0.0.1" : folder.error());
    }
    const auto loopback = [&ports](std::size_t index) {
      return base::to_string({"127.0.0.1", ports[index]});
    };
    const std::string log = folder->path() + "/log";
    const std::string id = plan_.settings.contains("id") ? plan_.settings.at("id") : "1";
    std::vector<std::string> command = {paths_.parleyd, "--data", paths_.data, "--id", id};
    command.insert(command.end(), {"--client", loopback(0), "--peer", loopback(1), "--http", loopback(2)});
    // Only a new chat gets --bootstrap. With that flag, an existing chat that has lost its log would be
    // replaced by an empty one.
    if (plan_.data_step == DataStep::create) {
      command.emplace_back("--bootstrap");
    }
    auto child = launcher::ChildProcess::start(command, log, launcher::ProcessGroup::separate);
    if (!child) {
      return refusal("NOT_STARTED", child.error());
    }
    const LocalNode node(paths_.data, reporter_.stop);
    const auto close_registration = [&] {
      const auto is_open = node.is_registration_open();
      if (!is_open || !*is_open) {
        return is_open.has_value();
      }
      if (!node.require_invitations()) {
        return false;
      }
      // If the setup is undone, a new chat is deleted, and this change to its registration disappears with
      // it. An adopted chat existed before and is kept, so the change remains and must be reported.
      if (plan_.data_step == DataStep::adopt) {
        lasting_changes_.emplace_back("registration in the chat now requires an invitation");
      }
      return true;
    };
    if (!poll_until([&] { return child->poll_exit() || close_registration(); }, std::chrono::seconds(120),
                    reporter_.stop) ||
        child->poll_exit()) {
      return refusal("NOT_STARTED", "the node did not start. Its log ends with:\n" +
                                        last_lines(base::read_regular_file(log).value_or(""), 5));
    }
    child->send_signal(SIGTERM);
    child->wait();
    return {};
  }

  base::Result<void> replace_settings() {
    if (plan_.changes.empty()) {
      return {};
    }
    reporter_.begin_step("Writing the settings to " + paths_.settings_file);
    // A proxy's URL can contain a password, which other users of the machine must not read.
    if (plan_.changes.contains("outgoing-proxy") &&
        value_of(plan_.settings, "outgoing-proxy").contains('@')) {
      return undo_.write_file(paths_.settings_file, new_settings_text(), 0640,
                              {::geteuid(), machine_.service_user.group});
    }
    if (struct stat file{}; ::stat(paths_.settings_file.c_str(), &file) == 0) {
      return undo_.write_file(paths_.settings_file, new_settings_text(), file.st_mode & 0777,
                              {file.st_uid, file.st_gid});
    }
    return undo_.write_file(paths_.settings_file, new_settings_text(), 0644, current_user());
  }

  base::Result<void> start_node() {
    if (plan_.changes_nothing() && machine_.is_running) {
      return {};
    }
    if (auto stopped = plan_.data_step == DataStep::keep ? stop_node() : base::Result<void>(); !stopped) {
      return stopped;
    }
    reporter_.begin_step(machine_.uses_systemd
                             ? "Starting the service parleyd"
                             : "Starting the node in the background, with its log in " + paths_.log_file);
    undo_.on_undo([this] { return service_.stop(); });
    return plan_.data_step == DataStep::join ? start_and_join() : service_.start(reporter_.stop);
  }

  // Starts the node, and waits until it has contact with the cluster that it joins. After the first contact,
  // the node may become a voter, and the cluster may depend on the node's data. If this function returns an
  // error, the caller undoes the setup, which deletes that data. So this function returns an error only if
  // the node has received nothing from the cluster.
  base::Result<void> start_and_join() {
    const auto read_record = [this] {
      return base::read_regular_file(base::membership_record_path(paths_.tls)).value_or("");
    };
    const std::string record_before = read_record();
    auto started = service_.start(reporter_.stop);
    has_asked_to_join_ = started || reporter_.stop.stop_requested();
    if (!has_asked_to_join_) {
      return started;
    }
    auto contacted = started ? wait_for_first_contact() : started;
    if (contacted) {
      return {};
    }
    // The start was interrupted, or the wait has failed. The node may still have joined the cluster at the
    // last moment, and its data must then be kept. A node that has joined rewrites the membership record
    // before it exits. So stop the node, and compare the record with `record_before`. If the record has
    // changed, restart the node and count the join as successful. If that restart fails, complete_setup()
    // reports the problem later.
    if (service_.stop() && read_record() != record_before) {
      std::ignore = service_.start({});
      return {};
    }
    return contacted;
  }

  base::Result<void> wait_for_first_contact() const {
    reporter_.begin_step(
        fmt::format("Asking the cluster to add this machine as node {}", request_.join->node.value()));
    const auto node = wait_for_leader_contact(
        request_, machine_, plan_, reporter_,
        [](const NodeState& state) { return state.knows_leader || !state.cluster_id.empty(); });
    return node ? base::Result<void>() : std::unexpected(node.error());
  }

  const Request& request_;
  const Machine& machine_;
  const Paths& paths_;
  const Plan& plan_;
  const std::optional<tls::CertificateAuthority>& cluster_ca_;
  const Reporter& reporter_;
  const NodeService service_;
  UndoLog undo_;
  // The changes that `undo_` cannot reverse, as clauses for the error message of a failed setup.
  std::vector<std::string> lasting_changes_;
  bool has_asked_to_join_ = false;
};

}  // namespace

base::Result<void> install(const Request& request, const Machine& machine, const Plan& plan,
                           const std::optional<tls::CertificateAuthority>& cluster_ca,
                           const Reporter& reporter) {
  return Installation(request, machine, plan, cluster_ca, reporter).run();
}

}  // namespace parley::cli::setup
