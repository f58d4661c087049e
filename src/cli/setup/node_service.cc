#include "cli/setup/node_service.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/capability.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <csignal>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <tuple>

#include "base/net/unix_socket.h"
#include "base/os/file_descriptor.h"
#include "cli/launcher/process_control.h"
#include "cli/setup/local_node.h"
#include "cli/setup/programs.h"
#include "cli/setup/reporter.h"

namespace parley::cli::setup {
namespace {

// How long to wait for a node to start. The limit is generous, because a node recovers its log and SQLite's
// WAL before it opens its admin socket, which can take long on a slow disk.
constexpr std::chrono::seconds kNodeStartLimit{600};
constexpr std::chrono::seconds kNodeStopLimit{90};
constexpr std::size_t kShownLogLines = 5;

std::unexpected<base::Error> start_failure(const std::string& log) {
  return refusal("NOT_STARTED",
                 "the node did not start. Its log ends with:\n" + last_lines(log, kShownLogLines));
}

// Returns the id of the process that listens on the admin socket. Returns 0 if that process is in another
// container, and nullopt if no process listens.
std::optional<pid_t> find_node_process(const std::string& data_folder) {
  const base::FileDescriptor socket(
      base::connect_to_unix_socket(data_folder, base::kAdminSocketName).value_or(-1));
  ucred peer{};
  socklen_t size = sizeof(peer);
  return ::getsockopt(socket.fd(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? std::optional(peer.pid)
                                                                               : std::nullopt;
}

// Returns true if the process is gone, or is a zombie with no other threads. A zombie is treated as exited,
// because a container's first process may never reap its children. However, /proc shows a zombie as soon as
// the main thread has exited. Other threads may then still hold the node's ports and locks, so those threads
// must have exited too.
bool has_process_exited(pid_t process) {
  std::ifstream file(fmt::format("/proc/{}/status", process));
  std::string status;
  std::getline(file, status, '\0');
  return status.empty() || (status.contains("State:\tZ") && status.contains("Threads:\t1\n"));
}

// Returns a prefix that makes a command run with the node's user and groups. systemd gives a service its
// user's supplementary groups. Without systemd, setup starts the node in the background, with no
// supplementary groups.
std::vector<std::string> switch_user_command(const Machine& machine) {
  return {"setpriv", fmt::format("--reuid={}", machine.service_user.user),
          fmt::format("--regid={}", machine.service_user.group),
          machine.uses_systemd ? "--init-groups" : "--clear-groups", "--no-new-privs"};
}

// Returns the command that runs parleyd as the service's user. If the command has to switch to that user, it
// also gives parleyd the capability to bind ports below 1024, provided that this process may grant it.
std::vector<std::string> background_command(const Machine& machine) {
  std::vector<std::string> command;
  if (machine.service_user.user != ::geteuid()) {
    command = switch_user_command(machine);
    if (::prctl(PR_CAPBSET_READ, CAP_NET_BIND_SERVICE) == 1) {
      command.insert(command.end(), {"--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"});
    }
  }
  command.insert(command.end(), {machine.paths.parleyd, "--config", machine.paths.settings_file});
  return command;
}

// Starts the command in a new Unix session (setsid), without this process's open files and blocked signals.
// The error is an errno value.
std::expected<pid_t, int> spawn_detached(std::vector<std::string> command, const std::string& log_file) {
  std::vector<char*> words;
  for (std::string& word : command) {
    words.push_back(word.data());
  }
  words.push_back(nullptr);
  posix_spawn_file_actions_t files{};
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, log_file.c_str(), O_WRONLY | O_CREAT | O_APPEND,
                                     0600);
  ::posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  sigset_t no_signals;
  ::sigemptyset(&no_signals);
  posix_spawnattr_t attributes{};
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &no_signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  pid_t process = 0;
  const int error = ::posix_spawnp(&process, words.front(), &files, &attributes, words.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error == 0 ? std::expected<pid_t, int>(process) : std::unexpected(error);
}

base::Result<void> run_systemctl(std::vector<std::string> words, const std::stop_token& stop = {}) {
  words.insert(words.begin(), "systemctl");
  const auto done = run_program(words, stop);
  return done ? base::Result<void>() : std::unexpected(done.error());
}

}  // namespace

base::Result<void> NodeService::start(const std::stop_token& stop) const {
  return machine_.uses_systemd ? start_with_systemd(stop) : start_in_background(stop);
}

base::Result<void> NodeService::start_with_systemd(const std::stop_token& stop) const {
  const std::string since = fmt::format("--since=@{}", std::time(nullptr));
  auto started = run_systemctl({"daemon-reload"});
  started = started ? run_systemctl({"restart", "parleyd"}, stop) : started;
  if (started || stop.stop_requested()) {
    return started;
  }
  // Wait until the journal has stored what the node logged, so that the query below includes the last lines.
  std::ignore = run_program({"journalctl", "--sync"});
  const std::string log =
      run_program({"journalctl", "--quiet", "--output=cat", since, "--identifier=parleyd"}).value_or("");
  return log.empty() ? started : start_failure(log);
}

base::Result<void> NodeService::start_in_background(const std::stop_token& stop) const {
  const std::string& log_file = machine_.paths.log_file;
  std::error_code no_log;
  const std::uintmax_t old_log_bytes = std::filesystem::file_size(log_file, no_log);
  const std::vector<std::string> command = background_command(machine_);
  const auto process = spawn_detached(command, log_file);
  if (!process) {
    return refusal("NOT_STARTED", fmt::format("cannot run {} with its log in {}: {}", command.front(),
                                              log_file, std::generic_category().message(process.error())));
  }
  bool has_exited = false;
  const bool has_settled = poll_until(
      [&] {
        has_exited = launcher::reap_if_exited(*process).has_value();
        return has_exited || is_node_running(machine_.paths.data);
      },
      kNodeStartLimit, stop);
  if (has_settled && !has_exited) {
    return {};
  }
  if (!has_exited) {
    ::kill(*process, SIGKILL);
    launcher::wait_and_reap(*process);
  }
  std::ifstream log(log_file);
  log.seekg(no_log ? 0 : static_cast<std::streamoff>(old_log_bytes));
  return start_failure({std::istreambuf_iterator<char>(log), {}});
}

base::Result<void> NodeService::stop() const {
  if (auto stopped = machine_.uses_systemd ? run_systemctl({"stop", "parleyd"}) : base::Result<void>();
      !stopped) {
    return stopped;
  }
  const std::optional<pid_t> process = find_node_process(machine_.paths.data);
  if (!process) {
    return {};
  }
  // Process 1 is a container's main program. Stopping it would end the container, and this command with it.
  if (*process <= 1 || ::kill(*process, SIGTERM) != 0 ||
      !poll_until([&process] { return has_process_exited(*process); }, kNodeStopLimit, {})) {
    return refusal("NOT_STOPPED",
                   fmt::format("cannot stop the node that runs on {}; stop it yourself, and run "
                               "this command again",
                               machine_.paths.data));
  }
  return {};
}

base::Result<void> NodeService::enable() const {
  return machine_.uses_systemd ? run_systemctl({"enable", "parleyd"}) : base::Result<void>();
}

bool NodeService::is_locked_out_of(const std::string& path) const {
  const auto can_reach = [this](const std::string& target) {
    std::vector<std::string> command = switch_user_command(machine_);
    command.insert(command.end(), {"test", "-e", target});
    return run_program(command).has_value();
  };
  // can_reach() also returns false if this process cannot switch to the node's user. Testing "/" rules that
  // out, because every user can reach "/".
  return machine_.service_user.user != ::geteuid() && ::access(path.c_str(), F_OK) == 0 && !can_reach(path) &&
         can_reach("/");
}

pid_t NodeService::process_id() const { return find_node_process(machine_.paths.data).value_or(0); }

std::string NodeService::log_location() const {
  return machine_.uses_systemd ? "`journalctl -u parleyd`" : machine_.paths.log_file;
}

}  // namespace parley::cli::setup
