#include "importer/history/text_splitting.h"

#include <algorithm>

#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "base/text/utf8.h"

namespace parley::importer {
namespace {

// The maximum length of a line that opens a code block, such as "```python". Each part of a split text
// reserves space for two lines of this length. One line reopens a block from the previous part, and the other
// closes a block that continues in the next part.
constexpr std::size_t kMaxFenceLineBytes = 64;
constexpr std::size_t kMaxPieceBytes = base::kMaxBodyBytes - 2 * (kMaxFenceLineBytes + 1);

// Removes the next piece from `text`, together with the line break or space after it, and returns the piece.
std::string_view take_piece(std::string_view& text) {
  std::string_view piece = text.substr(0, kMaxPieceBytes);
  if (piece.size() < text.size()) {
    for (const char separator : {'\n', ' '}) {
      if (const std::size_t end = piece.rfind(separator);
          end != std::string_view::npos && end > piece.size() / 2) {
        text.remove_prefix(end + 1);
        return piece.substr(0, end);
      }
    }
    piece = base::prefix_of_whole_characters(text, kMaxPieceBytes);
  }
  text.remove_prefix(piece.size());
  return piece;
}

std::string_view leading_backticks(std::string_view line) {
  return line.substr(0, line.find_first_not_of('`'));
}

// If `text` ends inside a code block, returns the line that opened the block, such as "```python".
std::string unclosed_fence_line(std::string_view text) {
  std::string_view opening;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (!opening.empty()) {
      opening = line.ends_with(leading_backticks(opening)) ? "" : opening;
    } else if (line.starts_with("```") && line.size() <= kMaxFenceLineBytes &&
               !line.substr(leading_backticks(line).size()).contains('`')) {
      opening = line;
    }
  }
  return std::string(opening);
}

}  // namespace

std::vector<std::string> split_text(std::string_view markdown) {
  std::vector<std::string> parts;
  if (markdown.size() <= base::kMaxBodyBytes) {
    parts.emplace_back(markdown);
  } else {
    for (std::string opening; !markdown.empty();) {
      std::string& part = parts.emplace_back(opening.empty() ? "" : opening + "\n");
      part += take_piece(markdown);
      opening = unclosed_fence_line(part);
      if (!opening.empty()) {
        part += '\n';
        part += leading_backticks(opening);
      }
    }
  }
  std::erase_if(parts, base::is_blank);
  return parts;
}

}  // namespace parley::importer
