#include "cli/terminal/line_editor.h"

// readline's headers need <cstdio> to be included first.
#include <cstdio>
// clang-format off
#include <readline/readline.h>
#include <readline/history.h>
// clang-format on

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cwchar>
#include <string_view>
#include <utility>

#include "base/ensure.h"

namespace parley::cli {
namespace {

// readline's callbacks are plain functions without a context argument, so they find the editor here.
LineEditor*& current_editor() {
  static LineEditor* editor = nullptr;
  return editor;
}

// Handles Enter. The input line is erased from the screen, because the code that uses the LineEditor prints
// the result of that line instead.
int on_enter(int count, int key) {
  current_editor()->capture_line(rl_line_buffer);
  // Clear the line with rl_delete_text(), which readline can undo. If the line was recalled from the history,
  // readline uses that undo to keep the history entry intact.
  rl_delete_text(0, rl_end);
  rl_point = 0;
  return rl_newline(count, key);
}

struct ScreenSize {
  std::size_t rows;
  std::size_t columns;
};

ScreenSize screen_size() {
  int rows = 0;
  int columns = 0;
  rl_get_screen_size(&rows, &columns);
  return {.rows = static_cast<std::size_t>(std::max(rows, 2)),
          .columns = static_cast<std::size_t>(std::max(columns, 1))};
}

// Guesses from the environment whether the terminal rewraps existing rows when its window gets narrower.
// xterm, GNU screen, the Linux console and rxvt are assumed to truncate the rows instead, although screen and
// rxvt-unicode can rewrap them.
bool rewraps_on_resize() {
  const char* const name = std::getenv("TERM");
  const std::string_view terminal = name == nullptr ? "" : name;
  return std::getenv("XTERM_VERSION") == nullptr && std::getenv("STY") == nullptr && terminal != "linux" &&
         !terminal.starts_with("rxvt");
}

bool has_input() {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return ::poll(&input, 1, 0) > 0;
}

void bind_enter() {
  for (Keymap keys : {emacs_standard_keymap, vi_insertion_keymap, vi_movement_keymap}) {
    rl_bind_key_in_map('\r', on_enter, keys);
    rl_bind_key_in_map('\n', on_enter, keys);
    // Disable readline's insert-comment command (Alt-#), which would submit the line with a leading "#".
    rl_unbind_function_in_map(rl_insert_comment, keys);
  }
}

}  // namespace

LineEditor::LineEditor(std::string prompt, OnLine on_line)
    : prompt_(std::move(prompt)), on_line_(std::move(on_line)) {
  base::ensure(current_editor() == nullptr, "only one LineEditor exists at a time");
  current_editor() = this;
  rl_catch_signals = 0;
  rl_catch_sigwinch = 0;
  // In a background process, tcdrain() suspends the process until it is in the foreground. Without this wait,
  // readline would save the shell's terminal mode as the one to restore.
  ::tcdrain(STDIN_FILENO);
  rl_initialize();
  // Override these settings of the user's inputrc, which may be meant for other programs or another locale.
  for (const auto& [name, value] :
       {std::pair("convert-meta", "off"), std::pair("input-meta", "on"), std::pair("output-meta", "on"),
        std::pair("horizontal-scroll-mode", "off"), std::pair("enable-bracketed-paste", "on")}) {
    rl_variable_bind(name, value);
  }
  rl_bind_key('\t', rl_insert);  // Tab inserts a tab. Completing file names is of no use in a chat.
  bind_enter();
  rl_erase_empty_line = 1;  // Keeps readline from printing a newline after Enter.
  rl_redisplay_function = [] { current_editor()->needs_redraw_ = true; };
  rl_callback_handler_install(prompt_.c_str(), line_handler);
  draw();
}

LineEditor::~LineEditor() {
  erase();
  std::fflush(stdout);
  rl_callback_handler_remove();
  rl_redisplay_function = rl_redisplay;
  current_editor() = nullptr;
}

void LineEditor::capture_line(std::string line) {
  erase();
  captured_line_ = std::move(line);
}

// static
void LineEditor::line_handler(char* line) {
  LineEditor& editor = *current_editor();
  std::optional<std::string> text;
  if (line != nullptr) {
    // If on_enter() has not captured the line, a key other than Enter submitted the line. In that case
    // readline has already moved the cursor down one row.
    if (!editor.captured_line_) {
      ++editor.rows_above_;
      editor.capture_line(line);
    }
    text = std::exchange(editor.captured_line_, std::nullopt);
    std::free(line);  // NOLINT(cppcoreguidelines-no-malloc): readline allocated the line with malloc.
  }
  editor.dispatch_line(std::move(text));
}

void LineEditor::dispatch_line(std::optional<std::string> line) {
  if (line && !line->empty()) {
    add_history(line->c_str());
  }
  is_dispatching_ = true;
  on_line_(std::move(line));
  is_dispatching_ = false;
}

void LineEditor::on_readable() {
  rl_callback_read_char();
  if (needs_redraw_ && !has_input()) {  // Draw pasted text once, after all of it has been read.
    draw();
  }
}

void LineEditor::on_resize() {
  rl_reset_screen_size();
  if (rewraps_on_resize()) {
    const LineLayout before = layout_to_cursor();
    rows_above_ = before.last_row - before.row_at(drawn_offset_);
  }
  draw();
}

void LineEditor::on_continue() {
  rl_deprep_terminal();
  rl_prep_terminal(1);
  rows_above_ = 0;
  draw();
}

void LineEditor::print_above(std::string_view text) {
  erase();
  std::fwrite(text.data(), 1, text.size(), stdout);
  std::fputc('\n', stdout);
  if (!is_dispatching_) {
    draw();
  }
  std::fflush(stdout);
}

LineLayout LineEditor::layout_to_cursor() const {
  LineLayout line = lay_out_line(rl_display_prompt, {rl_line_buffer, static_cast<std::size_t>(rl_point)},
                                 screen_size().columns);
  line.last_row += line.is_last_row_full ? 1 : 0;
  return line;
}

// static
std::size_t LineEditor::first_visible_row(const LineLayout& layout) {
  const std::size_t screen_rows = screen_size().rows;
  return layout.last_row < screen_rows ? 0 : layout.last_row - screen_rows + 1;
}

// Erases the input line row by row. If it were cleared with one sequence from the top of the screen, some
// terminals would copy it into their scrollback.
void LineEditor::erase() {
  std::string out;
  if (rows_below_ > 0) {
    out += "\0337";  // Save the cursor position.
    for (; rows_below_ > 0; --rows_below_) {
      out += "\x1b[1B\x1b[2K";
    }
    out += "\0338";
  }
  for (; rows_above_ > 0; --rows_above_) {
    out += "\x1b[2K\x1b[1A";
  }
  out += "\r\x1b[2K\x1b[J";
  std::fputs(out.c_str(), stdout);
}

// Draws the input line. To position the cursor, this function then returns to the start and reprints the text
// that precedes the cursor. The cursor thus ends up in the right column even if the terminal and this editor
// disagree about character widths.
void LineEditor::draw() {
  erase();
  const ScreenSize screen = screen_size();
  const LineLayout whole =
      lay_out_line(rl_display_prompt, {rl_line_buffer, static_cast<std::size_t>(rl_end)}, screen.columns);
  const LineLayout before = layout_to_cursor();
  const std::size_t first = first_visible_row(before);
  const std::size_t end = whole.last_row + (whole.is_last_row_full ? 1 : 0);
  const std::size_t last = std::min(end, first + screen.rows - 1);
  std::string out(whole.text_of_rows(first, last));
  out += whole.is_last_row_full && last == end ? " \r" : "";
  if (rl_point < rl_end) {
    out += last > first ? "\x1b[" + std::to_string(last - first) + "A\r" : "\r";
    out += before.text_of_rows(first, before.last_row);
    out += before.is_last_row_full ? "\r\n" : "";
  }
  std::fputs(out.c_str(), stdout);
  rows_above_ = before.last_row - first;
  rows_below_ = last - before.last_row;
  drawn_offset_ = whole.row_offsets[first];
  needs_redraw_ = false;
  std::fflush(stdout);
}

}  // namespace parley::cli
