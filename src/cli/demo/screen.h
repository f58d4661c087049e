// Screen controls the terminal while the demo runs. It switches to the alternate screen, turns off echo and
// reads single key presses. The terminal is restored by the destructor, and also if the program crashes.
//
// Only one Screen may exist at a time. Used only on the main thread.
#pragma once

#include <termios.h>

#include <optional>
#include <string>
#include <vector>

#include "cli/demo/dashboard.h"
#include "cli/demo/styled_line.h"

namespace parley::demo {

class Screen {
 public:
  // May be constructed only if is_supported() returns true.
  Screen();
  ~Screen();
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  [[nodiscard]] static bool is_supported();
  [[nodiscard]] static ScreenSize size();
  // Replaces the content of the screen, in a single write.
  void draw(const std::vector<StyledLine>& lines, const ScreenSize& size);
  // Returns the next key that was pressed, or nullopt if there is none. Does not block.
  [[nodiscard]] std::optional<char> read_key();

 private:
  termios saved_mode_{};
  bool color_;
  std::string shown_;
  ScreenSize shown_size_{.columns = 0, .rows = 0};
};

}  // namespace parley::demo
