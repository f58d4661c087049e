#include "cli/terminal/line_layout.h"

#include <algorithm>
#include <cwchar>
#include <utility>

namespace parley::cli {
namespace {

constexpr std::size_t kTabWidth = 8;
constexpr std::string_view kRowEnd = "\r\n";
constexpr wchar_t kJoiner = L'\u200d';

class LayoutBuilder {
 public:
  explicit LayoutBuilder(std::size_t columns) : columns_(std::max<std::size_t>(columns, 1)) {}

  void write_text(std::string_view text) {
    std::mbstate_t state{};
    while (!text.empty()) {
      wchar_t character = 0;
      std::size_t length_bytes = std::mbrtowc(&character, text.data(), text.size(), &state);
      if (length_bytes == 0 || length_bytes > text.size()) {  // A NUL byte or invalid UTF-8.
        state = {};
        length_bytes = 1;
        character = static_cast<unsigned char>(text.front()) < ' ' ? L'\0' : L'\x7f';
      }
      write_character(character, text.substr(0, length_bytes));
      text.remove_prefix(length_bytes);
    }
  }

  void write_prompt(std::string_view prompt) {
    while (!prompt.empty()) {
      const std::size_t begin = std::min(prompt.find('\1'), prompt.size());
      write_text(prompt.substr(0, begin));
      prompt.remove_prefix(begin);
      const std::size_t end = std::min(prompt.find('\2'), prompt.size());
      line_.text += prompt.substr(std::min<std::size_t>(1, end), end - std::min<std::size_t>(1, end));
      prompt.remove_prefix(std::min(end + 1, prompt.size()));
    }
  }

  [[nodiscard]] LineLayout finish() && {
    line_.is_last_row_full = column_ == columns_;
    return std::move(line_);
  }

 private:
  void write_character(wchar_t character, std::string_view bytes) {
    if (character == L'\n') {
      line_.text += kRowEnd;
      begin_row();
    } else if (character == L'\t') {
      do {
        put(" ", 1);
      } while (column_ % kTabWidth != 0 && column_ != columns_);
    } else if (character < L' ' || character == L'\x7f') {
      put("^", 1);
      put(std::string(1, static_cast<char>(static_cast<unsigned>(character) ^ 0x40U)), 1);
    } else {
      const int width = ::wcwidth(character);
      put(bytes, std::exchange(follows_joiner_, character == kJoiner)
                     ? 0
                     : static_cast<std::size_t>(width < 0 ? 1 : width));
    }
  }

  // Appends a character. If it does not fit, a new row starts without a line break, because the terminal
  // wraps by itself.
  void put(std::string_view bytes, std::size_t width) {
    if (column_ + width > columns_) {
      begin_row();
    }
    column_ += std::min(width, columns_);
    line_.text += bytes;
  }

  void begin_row() {
    ++line_.last_row;
    line_.row_offsets.push_back(line_.text.size());
    column_ = 0;
  }

  const std::size_t columns_;
  std::size_t column_ = 0;
  bool follows_joiner_ = false;  // The previous character was a zero-width joiner.
  LineLayout line_;
};

}  // namespace

std::size_t LineLayout::row_at(std::size_t offset) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(row_offsets, offset) - row_offsets.begin()) - 1;
}

std::string_view LineLayout::text_of_rows(std::size_t first, std::size_t last) const {
  const auto begin = [this](std::size_t row) {
    return row < row_offsets.size() ? row_offsets[row] : text.size();
  };
  std::string_view result = std::string_view(text).substr(begin(first), begin(last + 1) - begin(first));
  if (last < last_row && result.ends_with(kRowEnd)) {
    result.remove_suffix(kRowEnd.size());
  }
  return result;
}

LineLayout lay_out_line(std::string_view prompt, std::string_view input, std::size_t columns) {
  LayoutBuilder writer(columns);
  writer.write_prompt(prompt);
  writer.write_text(input);
  return std::move(writer).finish();
}

}  // namespace parley::cli
