// Tmux provides a real terminal that a test can type into and read. Each instance starts its own tmux server,
// so it does not affect other tmux sessions.
#pragma once

#include <functional>
#include <string>

namespace parley::testing {

class Tmux {
 public:
  // Runs `command` (a shell command) in a terminal of `columns` by `rows`.
  Tmux(const std::string& command, int columns, int rows);
  ~Tmux();
  Tmux(const Tmux&) = delete;
  Tmux& operator=(const Tmux&) = delete;

  void type(const std::string& text) const;  // Types `text` literally, without Enter.
  void press(const std::string& key) const;  // Takes a tmux key name, such as Enter, Left or C-c.
  void resize(int columns, int rows) const;
  [[nodiscard]] std::string screen() const;      // The visible lines, without trailing spaces.
  [[nodiscard]] std::string transcript() const;  // The scrollback followed by the visible lines.
  [[nodiscard]] std::string last_line() const;   // The last visible line that is not empty.
  [[nodiscard]] int scrollback_rows() const;     // The number of rows in the scrollback.
  // Waits until `wanted` returns true for the screen's contents. Returns false after a minute.
  [[nodiscard]] bool wait_until(const std::function<bool(const std::string& screen)>& wanted) const;
  [[nodiscard]] bool wait_for(const std::string& text) const;

 private:
  [[nodiscard]] std::string tmux(const std::string& arguments) const;
  std::string socket_;
};

}  // namespace parley::testing
