#include "cli/demo/strip_chart.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text/utf8.h"

namespace parley::demo {
namespace {

constexpr std::array<const char*, 9> kEighths = {" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
constexpr std::size_t kTickColumns = 20;  // One label on the time axis every two seconds.

}  // namespace

std::vector<std::string> draw_bars(const std::vector<std::uint32_t>& counts, std::uint32_t top,
                                   std::size_t rows) {
  std::vector<std::string> lines(rows);
  const std::size_t full = rows * 8;
  for (const std::uint32_t count : counts) {
    // Round up, so that every nonzero count is visible.
    std::size_t eighths = (std::size_t{count} * full + top - 1) / std::max(top, 1U);
    eighths = std::min(eighths, full);
    for (std::size_t row = 0; row < rows; ++row) {
      const std::size_t below = (rows - 1 - row) * 8;
      lines[row] += kEighths[eighths <= below ? 0 : std::min<std::size_t>(eighths - below, 8)];
    }
  }
  return lines;
}

std::vector<std::string> draw_marks(const std::vector<Mark>& marks, std::size_t width, std::size_t rows) {
  std::vector<std::string> lines(rows);
  for (const Mark& mark : marks) {
    if (mark.column >= width || rows == 0) {
      continue;
    }
    auto line = std::ranges::find_if(
        lines, [&mark](const std::string& it) { return it.empty() || display_width(it) < mark.column; });
    if (line == lines.end()) {
      line = std::prev(lines.end());
    }
    *line = fit_to(*line, mark.column);
    *line += truncate_to(fmt::format("▼ {}", mark.text), width - mark.column);
  }
  for (std::string& line : lines) {
    line = fit_to(line, width);
  }
  return lines;
}

std::string draw_time_axis(std::size_t width) {
  std::string line;
  for (std::size_t column = width % kTickColumns; column < width; column += kTickColumns) {
    const std::string label = fmt::format("|-{} s", (width - column) / 10);
    if (column >= line.size() && column + label.size() + 4 <= width) {
      line.append(column - line.size(), ' ');
      line += label;
    }
  }
  if (width >= 3) {
    line.append(width - 3 - std::min(line.size(), width - 3), ' ');
    line += "now";
  }
  return line;
}

std::size_t display_width(const std::string& text) { return base::count_characters(text); }

std::string truncate_to(const std::string& text, std::size_t width) {
  std::size_t characters = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (!base::is_continuation_byte(text[at]) && ++characters > width) {
      return text.substr(0, at);
    }
  }
  return text;
}

std::string fit_to(const std::string& text, std::size_t width) {
  std::string line = truncate_to(text, width);
  line.append(width - display_width(line), ' ');
  return line;
}

}  // namespace parley::demo
