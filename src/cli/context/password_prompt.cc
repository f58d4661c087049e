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
#include "cli/args/input_validation.h"
#include "cli/process/exit_code.h"
#include "cli/process/signal_fd.h"

namespace parley::cli {
namespace {

// Reads a line from standard input one byte at a time, so that the input after it stays available to later
// readers. Of an overlong line, reads only enough to show that it is too long. Returns nullopt if there is no
// line.
std::optional<std::string> read_line() {
  // The extra byte is for a CR.
  constexpr std::size_t kMost = base::kByteOrderMark.size() + base::kMaxPasswordBytes + 1;
  std::string line;
  while (line.size() <= kMost) {
    char c = 0;
    const ssize_t got = ::read(STDIN_FILENO, &c, 1);
    if (got < 0 || (got == 0 && line.empty())) {
      return std::nullopt;
    }
    if (got == 0 || c == '\n') {
      return line;
    }
    line.push_back(c);
  }
  return line;
}

base::Result<Password> checked_password(std::string line) {
  std::string_view text = line;
  text.remove_prefix(text.starts_with(base::kByteOrderMark) ? base::kByteOrderMark.size() : 0);
  text.remove_suffix(text.ends_with('\r') ? 1 : 0);
  Password password{.text = std::string(text), .line = {}};
  if (const auto good = check_password(password.text); !good) {
    return std::unexpected(good.error());
  }
  if (password.text != line) {
    password.line = std::move(line);
  }
  return password;
}

// Turns off the terminal's echo for its lifetime, and makes Backspace erase whole UTF-8 characters.
class Silence {
 public:
  explicit Silence(int terminal) : terminal_(terminal) {
    // A background process stops here until it is in the foreground. Otherwise the next line would save the
    // shell's terminal mode as the one to restore.
    ::tcflush(terminal_, TCIFLUSH);
    ::tcgetattr(terminal_, &old_mode_);
    begin();
  }
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;
  ~Silence() { end(); }

  void end() const { ::tcsetattr(terminal_, TCSAFLUSH, &old_mode_); }
  // Also called after Ctrl-Z, because the shell has changed the terminal's mode in the meantime.
  void begin() const {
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

void say(int terminal, std::string_view text) {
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
bool read_typed(int terminal, std::string& line) {
  std::array<char, 4096> buffer{};  // A terminal in canonical mode never delivers a longer line.
  const ssize_t got = ::read(terminal, buffer.data(), buffer.size());
  line.append(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return got > 0;
}

// Shows the prompt and reads one line without echo. Returns nullopt if the input ends or a terminating signal
// arrives first. Such a signal only aborts the prompt, so that echo is always restored. After Ctrl-Z the
// shell turns echo on, so the prompt turns it off again and starts over.
std::optional<std::string> ask(int terminal, const std::string& prompt) {
  const Signals signals({SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT});
  const Silence silence(terminal);
  say(terminal, prompt);
  std::string line;
  while (true) {
    std::array<pollfd, 2> files = {pollfd{.fd = signals.file(), .events = POLLIN, .revents = 0},
                                   pollfd{.fd = terminal, .events = POLLIN, .revents = 0}};
    ::poll(files.data(), files.size(), -1);
    if (const auto signal = signals.take()) {
      if (signal != SIGTSTP && signal != SIGCONT) {
        break;
      }
      if (signal == SIGTSTP) {
        silence.end();
        suspend();
      }
      silence.begin();
      line.clear();
      say(terminal, "\r" + prompt);
    } else if (files[1].revents != 0) {
      const bool is_more = read_typed(terminal, line);  // After Ctrl-D, input arrives without a newline.
      if (line.ends_with('\n')) {
        line.pop_back();
        return line;
      }
      if (!is_more) {
        break;
      }
    }
  }
  say(terminal, "\n");
  return std::nullopt;
}

}  // namespace

base::Result<Password> read_password(PasswordFrom from, const std::string& prompt) {
  if (from == PasswordFrom::standard_input) {
    auto line = read_line();
    if (!line) {
      return std::unexpected(usage_error("standard input holds no line with a password"));
    }
    return checked_password(*std::move(line));
  }
  const int terminal = ::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
  if (terminal < 0) {
    return std::unexpected(usage_error("there is no terminal to ask for the password; use --password-stdin"));
  }
  auto line = ask(terminal, prompt);
  ::close(terminal);
  if (!line) {
    return std::unexpected(usage_error("no password was given"));
  }
  return checked_password(*std::move(line));
}

base::Result<std::string> read_new_password(PasswordFrom from, const std::string& prompt) {
  const auto password = read_password(from, prompt);
  if (!password) {
    return std::unexpected(password.error());
  }
  if (const auto good = check_new_password(password->text); !good) {
    return std::unexpected(good.error());
  }
  if (from == PasswordFrom::standard_input) {
    return password->text;
  }
  const auto again = read_password(from, "The same again: ");
  if (!again) {
    return std::unexpected(again.error());
  }
  if (again->text != password->text) {
    return std::unexpected(usage_error("the two passwords differ"));
  }
  return password->text;
}

}  // namespace parley::cli
