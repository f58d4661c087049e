#include "parley/password.h"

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
#include "base/plain_text.h"
#include "parley/exit_code.h"
#include "parley/input.h"
#include "parley/signals.h"

namespace parley::cli {
namespace {

// One byte at a time: what follows the line belongs to somebody else. Of a line that is too long, enough to
// see that. Nothing: there is no line.
std::optional<std::string> read_line() {
  constexpr std::size_t kMost = base::kByteOrderMark.size() + base::kMaxPasswordBytes + 1;  // and a CR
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

// The terminal without echo, and with Backspace taking whole letters.
class Silence {
 public:
  explicit Silence(int terminal) : terminal_(terminal) {
    ::tcflush(terminal_, TCIFLUSH);  // in the background it stops here: the mode is then that of the shell
    ::tcgetattr(terminal_, &old_mode_);
    begin();
  }
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;
  ~Silence() { end(); }

  void end() const { ::tcsetattr(terminal_, TCSAFLUSH, &old_mode_); }
  // Again, after others had the terminal.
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

// As Ctrl-Z does where nobody looks at it. Returns when the program goes on.
void suspend() {
  sigset_t stop;
  ::sigemptyset(&stop);
  ::sigaddset(&stop, SIGTSTP);
  std::raise(SIGTSTP);
  ::pthread_sigmask(SIG_UNBLOCK, &stop, nullptr);
  ::pthread_sigmask(SIG_BLOCK, &stop, nullptr);
}

// What was typed since the last look is put behind `line`. False: there will be no more.
bool read_typed(int terminal, std::string& line) {
  std::array<char, 4096> buffer{};  // no terminal hands out a longer line
  const ssize_t got = ::read(terminal, buffer.data(), buffer.size());
  line.append(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return got > 0;
}

// A signal that would end the program only ends the reading, so that echo always comes back. A shell that had
// the terminal since Ctrl-Z leaves it with echo. Nothing: no line was given.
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
      const bool is_more = read_typed(terminal, line);  // without Enter after Ctrl-D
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
