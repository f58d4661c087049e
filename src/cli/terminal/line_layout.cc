#include "cli/terminal/line_layout.h"

#include <algorithm>
#include <cwchar>
#include <utility>

namespace parley::cli {
namespace {

constexpr std::size_t kTab = 8;
constexpr std::string_view kRowEnd = "\r\n";
constexpr wchar_t kJoiner = L'\u200d';

class Writer {
 public:
  explicit Writer(std::size_t columns) : columns_(std::max<std::size_t>(columns, 1)) {}

  void write_text(std::string_view text) {
    std::mbstate_t state{};
    while (!text.empty()) {
      wchar_t letter = 0;
      std::size_t length_bytes = std::mbrtowc(&letter, text.data(), text.size(), &state);
      if (length_bytes == 0 || length_bytes > text.size()) {  // A NUL byte or invalid UTF-8.
        state = {};
        length_bytes = 1;
        letter = static_cast<unsigned char>(text.front()) < ' ' ? L'\0' : L'\x7f';
      }
      write_letter(letter, text.substr(0, length_bytes));
      text.remove_prefix(length_bytes);
    }
  }

  void write_prompt(std::string_view prompt) {
    while (!prompt.empty()) {
      const std::size_t begin = std::min(prompt.find('\1'), prompt.size());
      write_text(prompt.substr(0, begin));
      prompt.remove_prefix(begin);
      const std::size_t end = std::min(prompt.find('\2'), prompt.size());
      line_.shown += prompt.substr(std::min<std::size_t>(1, end), end - std::min<std::size_t>(1, end));
      prompt.remove_prefix(std::min(end + 1, prompt.size()));
    }
  }

  [[nodiscard]] TypedLine line() && {
    line_.is_full = column_ == columns_;
    return std::move(line_);
  }

 private:
  void write_letter(wchar_t letter, std::string_view bytes) {
    if (letter == L'\n') {
      line_.shown += kRowEnd;
      begin_row();
    } else if (letter == L'\t') {
      do {
        put(" ", 1);
      } while (column_ % kTab != 0 && column_ != columns_);
    } else if (letter < L' ' || letter == L'\x7f') {
      put("^", 1);
      put(std::string(1, static_cast<char>(static_cast<unsigned>(letter) ^ 0x40U)), 1);
    } else {
      const int width = ::wcwidth(letter);
      put(bytes,
          std::exchange(is_joined_, letter == kJoiner) ? 0 : static_cast<std::size_t>(width < 0 ? 1 : width));
    }
  }

  // Appends a character. If it does not fit, a new row starts without a line break, because the terminal
  // wraps by itself.
  void put(std::string_view bytes, std::size_t width) {
    if (column_ + width > columns_) {
      begin_row();
    }
    column_ += std::min(width, columns_);
    line_.shown += bytes;
  }

  void begin_row() {
    ++line_.rows;
    line_.begins.push_back(line_.shown.size());
    column_ = 0;
  }

  const std::size_t columns_;
  std::size_t column_ = 0;
  bool is_joined_ = false;  // The previous character was a zero-width joiner.
  TypedLine line_;
};

}  // namespace

std::size_t TypedLine::row_at(std::size_t place) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(begins, place) - begins.begin()) - 1;
}

std::string_view TypedLine::rows_from(std::size_t first, std::size_t last) const {
  const auto begin = [this](std::size_t row) { return row < begins.size() ? begins[row] : shown.size(); };
  std::string_view text = std::string_view(shown).substr(begin(first), begin(last + 1) - begin(first));
  if (last < rows && text.ends_with(kRowEnd)) {
    text.remove_suffix(kRowEnd.size());
  }
  return text;
}

TypedLine lay_out_line(std::string_view prompt, std::string_view text, std::size_t columns) {
  Writer writer(columns);
  writer.write_prompt(prompt);
  writer.write_text(text);
  return std::move(writer).line();
}

}  // namespace parley::cli
