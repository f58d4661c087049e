#include "cli/context/password_prompt.h"

#include <fcntl.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <optional>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/process/exit_code.h"
#include "cli/process/signal_fd.h"

namespace parley::cli {
namespace {

// Reads a line from standard input one byte at a time, so that the input after it stays available to later
// readers. If the line is too long for a password, stops reading as soon as that is certain. Returns nullopt
// if there is no line.
std::optional<std::string> read_stdin_line() {
  // The extra byte is for a CR.
  constexpr std::size_t kMaxLineBytes = base::kByteOrderMark.size() + base::kMaxPasswordBytes + 1;
  std::string line;
  while (line.size() <= kMaxLineBytes) {
    char c = 0;
    const ssize_t read_bytes = ::read(STDIN_FILENO, &c, 1);
    if (read_bytes < 0 || (read_bytes == 0 && line.empty())) {
      return std::nullopt;
    }
    if (read_bytes == 0 || c == '\n') {
      return line;
    }
    line.push_back(c);
  }
  return line;
}

base::Result<Password> parse_password(std::string line) {
  std::string_view text = line;
  text.remove_prefix(text.starts_with(base::kByteOrderMark) ? base::kByteOrderMark.size() : 0);
  text.remove_suffix(text.ends_with('\r') ? 1 : 0);
  Password password{.text = std::string(text), .raw_line = {}};
  if (const auto valid = check_password(password.text); !valid) {
    return std::unexpected(valid.error());
  }
  if (password.text != line) {
    password.raw_line = std::move(line);
  }
  return password;
}

// While an EchoGuard exists, the terminal's echo is off, and Backspace erases whole UTF-8 characters.
class EchoGuard {
 public:
  explicit EchoGuard(int terminal) : terminal_(terminal) {
    // In a background process, tcflush() suspends the process until it is in the foreground. Call it before
    // tcgetattr(): while the process is in the background, the terminal is in the shell's line-editing mode,
    // which is the wrong mode to save and restore.
    ::tcflush(terminal_, TCIFLUSH);
    ::tcgetattr(terminal_, &old_mode_);
    disable_echo();
  }
  EchoGuard(const EchoGuard&) = delete;
  EchoGuard& operator=(const EchoGuard&) = delete;
  ~EchoGuard() { restore_mode(); }

  void restore_mode() const { ::tcsetattr(terminal_, TCSAFLUSH, &old_mode_); }
  // Called by the constructor, and again when the process resumes after Ctrl-Z, because the shell changes the
  // terminal's mode while the process is suspended.
  void disable_echo() const {
    termios mode = old_mode_;
    mode.c_iflag |= static_cast<tcflag_t>(IUTF8);
    mode.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    mode.c_lflag |= static_cast<tcflag_t>(ICANON | ECHONL);
    ::tcsetattr(terminal_, TCSAFLUSH, &mode);
  }

 private:
  int terminal_;
  termios old_mode_{};
};

void write_to_terminal(int terminal, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(terminal, text.data(), text.size());
    if (written <= 0) {
      return;
    }
    text.remove_prefix(static_cast<std::size_t>(written));
  }
}

// Stops the process, as the default action of Ctrl-Z does. Returns when the process is continued.
void suspend() {
  sigset_t stop;
  ::sigemptyset(&stop);
  ::sigaddset(&stop, SIGTSTP);
  std::raise(SIGTSTP);
  ::pthread_sigmask(SIG_UNBLOCK, &stop, nullptr);
  ::pthread_sigmask(SIG_BLOCK, &stop, nullptr);
}

// Appends the available input to `line`. Returns false at the end of input or on an error.
bool read_available(int terminal, std::string& line) {
  std::array<char, 4096> buffer{};  // A terminal in canonical mode never delivers a longer line.
  const ssize_t read_bytes = ::read(terminal, buffer.data(), buffer.size());
  line.append(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(read_bytes, 0)));
  return read_bytes > 0;
}

// Shows the prompt and reads one line without echo. Returns nullopt if the input ends or a terminating signal
// arrives first. Such a signal aborts the prompt instead of killing the process, so that echo is always
// restored. While the process is suspended by Ctrl-Z, echo is on. When the process continues, this function
// turns echo off again and repeats the prompt.
std::optional<std::string> prompt_without_echo(int terminal, const std::string& prompt) {
  const SignalFd signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT});
  const EchoGuard echo_guard(terminal);
  write_to_terminal(terminal, prompt);
  std::string line;
  while (true) {
    std::array<pollfd, 2> fds = {pollfd{.fd = signals.fd(), .events = POLLIN, .revents = 0},
                                 pollfd{.fd = terminal, .events = POLLIN, .revents = 0}};
    ::poll(fds.data(), fds.size(), -1);
    if (const auto signal = signals.take()) {
      if (signal != SIGTSTP && signal != SIGCONT) {
        break;
      }
      if (signal == SIGTSTP) {
        echo_guard.restore_mode();
        suspend();
      }
      echo_guard.disable_echo();
      line.clear();
      write_to_terminal(terminal, "\r" + prompt);
    } else if (fds[1].revents != 0) {
      // The line may arrive in several parts, because Ctrl-D delivers the input so far without a newline.
      const bool has_more = read_available(terminal, line);
      if (line.ends_with('\n')) {
        line.pop_back();
        return line;
      }
      if (!has_more) {
        break;
      }
    }
  }
  write_to_terminal(terminal, "\n");
  return std::nullopt;
}

// Reads one line with a secret from `source`. `what` names the secret in error messages.
base::Result<std::string> read_secret_line(PasswordSource source, const std::string& prompt,
                                           const std::string& what) {
  if (source == PasswordSource::standard_input) {
    auto line = read_stdin_line();
    if (!line) {
      return std::unexpected(usage_error("expected a line with a " + what + " on standard input"));
    }
    return *std::move(line);
  }
  const int terminal = ::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
  if (terminal < 0) {
    return std::unexpected(
        usage_error("cannot prompt for the " + what + " without a terminal; use --password-stdin"));
  }
  auto line = prompt_without_echo(terminal, prompt);
  ::close(terminal);
  if (!line) {
    return std::unexpected(usage_error("no " + what + " was given"));
  }
  return *std::move(line);
}

}  // namespace

base::Result<Password> read_password(PasswordSource source, const std::string& prompt) {
  auto line = read_secret_line(source, prompt, "password");
  if (!line) {
    return std::unexpected(line.error());
  }
  return parse_password(*std::move(line));
}

base::Result<std::string> read_code(PasswordSource source, const std::string& prompt) {
  auto line = read_secret_line(source, prompt, "one-time code");
  if (line && (line->empty() || !base::is_utf8(*line))) {
    return std::unexpected(
        usage_error(line->empty() ? "no one-time code was given" : "the one-time code is not UTF-8 text"));
  }
  return line;
}

base::Result<std::string> read_new_password(PasswordSource source, const std::string& prompt) {
  const auto password = read_password(source, prompt);
  if (!password) {
    return std::unexpected(password.error());
  }
  if (const auto valid = check_new_password(password->text); !valid) {
    return std::unexpected(valid.error());
  }
  if (source == PasswordSource::standard_input) {
    return password->text;
  }
  const auto confirmation = read_password(source, "Repeat the password: ");
  if (!confirmation) {
    return std::unexpected(confirmation.error());
  }
  if (confirmation->text != password->text) {
    return std::unexpected(usage_error("the passwords do not match"));
  }
  return password->text;
}

}  // namespace parley::cli
