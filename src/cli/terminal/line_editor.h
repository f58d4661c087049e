// LineEditor lets the user edit a line at the bottom of the terminal while other output appears above it. It
// uses readline's callback interface, so no method waits for input. It draws the line itself, because
// readline miscounts the width of joined characters (see line_layout.h).
//
// Only one LineEditor may exist at a time. Used only on the main thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cli/terminal/line_layout.h"

namespace parley::cli {

class LineEditor {
 public:
  // Receives each entered line, or nullopt at the end of input (Ctrl-D on an empty line).
  using OnLine = std::function<void(std::optional<std::string>)>;

  LineEditor(std::string prompt, OnLine on_line);
  ~LineEditor();  // Restores the terminal's previous mode.
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // Call when standard input is readable.
  void on_readable();
  void on_resize();
  // Call on SIGCONT. Sets the terminal's mode again, because the shell changed it after Ctrl-Z.
  void on_continue();
  // Prints `text` above the input line, and redraws the input line unchanged.
  void print_above(std::string_view text);
  // Erases the input line from the screen and stores `line` for the OnLine callback. This method is public
  // only so that the function that readline runs for the Enter key can call it.
  void capture_line(std::string line);

 private:
  static void line_handler(char* line);
  void dispatch_line(std::optional<std::string> line);
  // Lays out the prompt and the input up to the cursor. In the result, `last_row` is the cursor's row.
  [[nodiscard]] LineLayout layout_to_cursor() const;
  // Returns the first row to draw. It is nonzero only if the cursor would otherwise be below the screen.
  [[nodiscard]] static std::size_t first_visible_row(const LineLayout& layout);
  void draw();
  void erase();

  std::string prompt_;
  OnLine on_line_;
  std::optional<std::string> captured_line_;  // The line that capture_line() stored.
  bool is_dispatching_ = false;               // True while on_line_ runs. The input line is not drawn then.
  bool needs_redraw_ = false;                 // The input has changed since it was last drawn.
  std::size_t rows_above_ = 0;                // Drawn rows of the input line above the cursor's row.
  std::size_t rows_below_ = 0;
  std::size_t drawn_offset_ = 0;  // The offset in LineLayout::text at which the first drawn row begins.
};

}  // namespace parley::cli
