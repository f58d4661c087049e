#include "tests/cli/cli_runner.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>

#include "base/ensure.h"

namespace parley::testing {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::minutes kRunTimeout{2};

struct Pipe {
  Pipe() { base::ensure(::pipe2(ends.data(), O_CLOEXEC) == 0, "a pipe can be created"); }
  std::array<int, 2> ends{-1, -1};
  void close_end(std::size_t end) {
    if (ends[end] >= 0) {
      ::close(ends[end]);
      ends[end] = -1;
    }
  }
  ~Pipe() {
    close_end(0);
    close_end(1);
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;
};

// Actions to take while the program runs.
struct RunHooks {
  std::function<bool(const std::string& out)> until;  // `signal` is sent once, when this returns true.
  int signal = 0;
  CliRunner::OnErr on_err;
};

// One run of the program, with pipes for stdin, stdout and stderr.
class Child {
 public:
  Child(const std::vector<std::string>& arguments, const std::string& config_home) {
    std::vector<char*> argv;
    argv.reserve(arguments.size() + 1);
    for (const std::string& argument : arguments) {
      argv.push_back(
          const_cast<char*>(argument.c_str()));  // NOLINT(cppcoreguidelines-pro-type-const-cast): execv
    }
    argv.push_back(nullptr);
    // Build the environment now, because the child of a multithreaded process must not allocate before exec.
    std::vector<std::string> variables = {"XDG_CONFIG_HOME=" + config_home, "TZ=UTC"};
    std::vector<char*> environment;
    for (std::string& variable : variables) {
      environment.push_back(variable.data());
    }
    for (char** variable = environ; *variable != nullptr; ++variable) {
      // Copy the inherited variables, except for the two that are set above. Those would otherwise appear
      // twice, and a shell that wraps the program would use the later value, which is the inherited one.
      const std::string_view inherited = *variable;
      if (!inherited.starts_with("XDG_CONFIG_HOME=") && !inherited.starts_with("TZ=")) {
        environment.push_back(*variable);
      }
    }
    environment.push_back(nullptr);
    pid_ = ::fork();
    base::ensure(pid_ >= 0, "a child process can be started");
    if (pid_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      ::signal(SIGPIPE, SIG_DFL);  // The test ignores SIGPIPE, and the program would inherit that.
      ::setsid();                  // Detaches from the terminal, so that the program cannot prompt.
      ::dup2(in_.ends[0], STDIN_FILENO);
      ::dup2(out_.ends[1], STDOUT_FILENO);
      ::dup2(err_.ends[1], STDERR_FILENO);
      ::execvpe(argv[0], argv.data(), environment.data());
      ::_exit(127);
    }
    in_.close_end(0);
    out_.close_end(1);
    err_.close_end(1);
    ::fcntl(in_.ends[1], F_SETFL, O_NONBLOCK);
  }

  CliResult wait(std::string input, const RunHooks& hooks) {
    const auto deadline = steady_clock::now() + kRunTimeout;
    CliResult result;
    bool signalled = false;
    while ((out_.ends[0] >= 0 || err_.ends[0] >= 0) && steady_clock::now() < deadline) {
      if (input.empty()) {
        in_.close_end(1);
      }
      std::array<pollfd, 3> fds = {pollfd{.fd = out_.ends[0], .events = POLLIN, .revents = 0},
                                   pollfd{.fd = err_.ends[0], .events = POLLIN, .revents = 0},
                                   pollfd{.fd = in_.ends[1], .events = POLLOUT, .revents = 0}};
      ::poll(fds.data(), fds.size(), 100);
      read_some(out_, fds[0], result.out);
      const std::size_t previous_err_bytes = result.err.size();
      read_some(err_, fds[1], result.err);
      if (hooks.on_err && result.err.size() != previous_err_bytes) {
        hooks.on_err(result.err);
      }
      write_some(fds[2], input);
      if (hooks.until && !signalled && hooks.until(result.out)) {
        signalled = true;
        ::kill(pid_, hooks.signal);
      }
    }
    if (steady_clock::now() >= deadline) {
      ::kill(pid_, SIGKILL);
      result.err += "\n(killed by the test: it took too long)";
    }
    int status = 0;
    ::waitpid(pid_, &status, 0);
    result.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    result.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    return result;
  }

 private:
  static void read_some(Pipe& pipe, const pollfd& polled, std::string& into) {
    if (polled.revents == 0) {
      return;
    }
    std::array<char, 65536> buffer{};
    const ssize_t read_bytes = ::read(polled.fd, buffer.data(), buffer.size());
    if (read_bytes > 0) {
      into.append(buffer.data(), static_cast<std::size_t>(read_bytes));
    } else if (read_bytes == 0 || errno != EINTR) {
      pipe.close_end(0);
    }
  }
  void write_some(const pollfd& polled, std::string& input) {
    if (polled.revents == 0 || input.empty()) {
      return;
    }
    const ssize_t written = ::write(polled.fd, input.data(), input.size());
    if (written > 0) {
      input.erase(0, static_cast<std::size_t>(written));
    } else if (errno == EPIPE) {
      input.clear();
    }
  }

  Pipe in_;
  Pipe out_;
  Pipe err_;
  pid_t pid_ = -1;
};

CliResult run_program(const std::vector<std::string>& arguments, const CliRunner& runner,
                      const std::string& input, const RunHooks& hooks) {
  ::signal(SIGPIPE, SIG_IGN);
  std::vector<std::string> all = runner.wrapper();
  all.push_back(program("parley").string());
  if (!runner.servers().empty()) {
    all.insert(all.end(), {"--servers", runner.servers()});
  }
  all.insert(all.end(), arguments.begin(), arguments.end());
  return Child(all, runner.config_home().string()).wait(input, hooks);
}

}  // namespace

std::vector<std::string> lines_of(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const auto end = text.find('\n');
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return lines;
}

std::filesystem::path program(const std::string& name) {
  const char* const folder = std::getenv("PARLEY_BINARY_DIR");
  base::ensure(folder != nullptr, "PARLEY_BINARY_DIR names the folder of the programs (ctest sets it)");
  return std::filesystem::path(folder) / name;
}

CliRunner::CliRunner(std::string servers) : servers_(std::move(servers)) {}

CliResult CliRunner::run(const std::vector<std::string>& arguments, const std::string& input) const {
  return run_program(arguments, *this, input, {});
}

CliResult CliRunner::run_until(const std::vector<std::string>& arguments, const std::string& until,
                               int signal) const {
  const auto is_printed = [&until](const std::string& out) { return out.contains(until); };
  return run_program(arguments, *this, {}, {.until = is_printed, .signal = signal});
}

CliResult CliRunner::run_signalled(const std::vector<std::string>& arguments, int signal,
                                   const std::function<bool()>& should_signal,
                                   const std::string& input) const {
  const auto until = [&should_signal](const std::string&) { return should_signal(); };
  return run_program(arguments, *this, input, {.until = until, .signal = signal});
}

CliResult CliRunner::run_watched(const std::vector<std::string>& arguments, const std::string& input,
                                 const OnErr& on_err) const {
  return run_program(arguments, *this, input, {.on_err = on_err});
}

}  // namespace parley::testing
