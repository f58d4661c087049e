#include "cli/demo/child_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

namespace parley::demo {
namespace {

// Runs in the child between fork and exec, so it may make only calls that are safe there. Arranges for the
// child to be killed when `parent` dies.
[[noreturn]] void exec_child(char* const* argv, int output, pid_t parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) {  // The parent died before prctl() took effect.
    ::_exit(127);
  }
  ::setpgid(0, 0);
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

std::expected<pid_t, std::string> spawn(const std::vector<std::string>& command, int output) {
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
    exec_child(argv.data(), output, parent);
  }
  if (id < 0) {
    return std::unexpected(fmt::format("cannot start {}: {}", command.front(), std::strerror(errno)));
  }
  return id;
}

}  // namespace

std::expected<ChildProcess, std::string> ChildProcess::start(const std::vector<std::string>& command,
                                                             const std::filesystem::path& log) {
  const int output = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (output < 0) {
    return std::unexpected(fmt::format("cannot write {}: {}", log.string(), std::strerror(errno)));
  }
  const auto pid = spawn(command, output);
  ::close(output);
  if (!pid) {
    return std::unexpected(pid.error());
  }
  return ChildProcess(*pid);
}

ChildProcess::ChildProcess(ChildProcess&& from) noexcept
    : pid_(std::exchange(from.pid_, -1)), status_(from.status_) {}

ChildProcess& ChildProcess::operator=(ChildProcess&& from) noexcept {
  if (this != &from) {
    kill_and_wait();
    pid_ = std::exchange(from.pid_, -1);
    status_ = from.status_;
  }
  return *this;
}

ChildProcess::~ChildProcess() { kill_and_wait(); }

void ChildProcess::kill_and_wait() {
  if (pid_ > 0 && !poll_exit()) {
    send_signal(SIGKILL);
    wait();
  }
}

// Does nothing once the child has been reaped, because its process id may have been reused.
void ChildProcess::send_signal(int signal) const {
  if (pid_ > 0 && !status_) {
    ::kill(pid_, signal);
  }
}

void ChildProcess::freeze() const {
  if (pid_ <= 0 || status_) {
    return;
  }
  send_signal(SIGSTOP);
  siginfo_t stopped{};
  while (::waitid(P_PID, static_cast<id_t>(pid_), &stopped, WSTOPPED | WEXITED | WNOWAIT) != 0 &&
         errno == EINTR) {
  }
}

std::optional<int> ChildProcess::poll_exit() {
  int status = 0;
  if (!status_ && pid_ > 0 && ::waitpid(pid_, &status, WNOHANG) == pid_) {
    status_ = status;
  }
  return status_;
}

int ChildProcess::wait() {
  int status = 0;
  while (!status_) {
    const pid_t got = ::waitpid(pid_, &status, 0);
    if (got == pid_ || (got < 0 && errno != EINTR)) {
      status_ = status;
    }
  }
  return *status_;
}

std::expected<void, std::string> run_command(const std::vector<std::string>& command) {
  std::array<int, 2> pipe_fds{};
  if (::pipe2(pipe_fds.data(), O_CLOEXEC) != 0) {
    return std::unexpected(std::string("cannot create a pipe: ") + std::strerror(errno));
  }
  const auto id = spawn(command, pipe_fds[1]);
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
  int status = 0;
  while (::waitpid(*id, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
    return {};
  }
  return std::unexpected(fmt::format("\"{}\" failed: {}", fmt::join(command, " "), output));
}

}  // namespace parley::demo
