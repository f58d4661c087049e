#include "cli/launcher/process_control.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

namespace parley::launcher {
namespace {

// Runs in the child between fork and exec, so it may make only calls that are safe there. Arranges for the
// child to be killed when `parent` dies.
[[noreturn]] void exec_child(char* const* argv, int output, pid_t parent, ProcessGroup group) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) {  // The parent died before prctl() took effect.
    ::_exit(127);
  }
  if (group == ProcessGroup::separate) {
    ::setpgid(0, 0);
  }
  // Unblock all signals, and restore the default action of SIGINT. Otherwise the child would inherit this
  // program's signal settings. This program may have blocked some signals. It also ignores SIGINT if a shell
  // started it as a background job.
  ::signal(SIGINT, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::close(STDIN_FILENO);
  ::open("/dev/null", O_RDONLY);
  ::execvp(argv[0], argv);
  ::_exit(127);
}

std::expected<pid_t, std::string> spawn(const std::vector<std::string>& command, int output,
                                        ProcessGroup group) {
  std::vector<std::string> words = command;
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) {
    argv.push_back(word.data());
  }
  argv.push_back(nullptr);
  const pid_t parent = ::getpid();
  const pid_t id = ::fork();
  if (id == 0) {
    exec_child(argv.data(), output, parent, group);
  }
  if (id < 0) {
    return std::unexpected(fmt::format("cannot start {}: {}", command.front(), std::strerror(errno)));
  }
  return id;
}

}  // namespace

std::expected<pid_t, std::string> start_process(const std::vector<std::string>& command,
                                                const std::filesystem::path& log, ProcessGroup group) {
  const int output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (output < 0) {
    return std::unexpected(fmt::format("cannot write {}: {}", log.string(), std::strerror(errno)));
  }
  auto pid = spawn(command, output, group);
  ::close(output);
  return pid;
}

void freeze_process(pid_t pid) {
  ::kill(pid, SIGSTOP);
  siginfo_t stopped{};
  while (::waitid(P_PID, static_cast<id_t>(pid), &stopped, WSTOPPED | WEXITED | WNOWAIT) != 0 &&
         errno == EINTR) {
  }
}

std::optional<int> reap_if_exited(pid_t pid) {
  int status = 0;
  return ::waitpid(pid, &status, WNOHANG) == pid ? std::optional(status) : std::nullopt;
}

int wait_and_reap(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

std::expected<void, std::string> run_command(const std::vector<std::string>& command) {
  std::array<int, 2> pipe_fds{};
  if (::pipe2(pipe_fds.data(), O_CLOEXEC) != 0) {
    return std::unexpected(std::string("cannot create a pipe: ") + std::strerror(errno));
  }
  const auto id = spawn(command, pipe_fds[1], ProcessGroup::separate);
  ::close(pipe_fds[1]);
  std::string output;
  std::array<char, 4096> buffer{};
  while (id) {
    const ssize_t got = ::read(pipe_fds[0], buffer.data(), buffer.size());
    if (got <= 0) {
      break;
    }
    output.append(buffer.data(), static_cast<std::size_t>(got));
  }
  ::close(pipe_fds[0]);
  if (!id) {
    return std::unexpected(id.error());
  }
  const int status = wait_and_reap(*id);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
    return {};
  }
  return std::unexpected(fmt::format("\"{}\" failed: {}", fmt::join(command, " "), output));
}

}  // namespace parley::launcher
