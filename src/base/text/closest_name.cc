#include "base/text/closest_name.h"

#include <algorithm>
#include <cstddef>

namespace parley::base {
namespace {

char small(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

// Counts the substitutions, insertions, deletions and swaps of adjacent characters that turn `a` into `b`.
std::size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> to(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        to[i][j] = i + j;
        continue;
      }
      const std::size_t change = to[i - 1][j - 1] + (small(a[i - 1]) == b[j - 1] ? 0 : 1);
      to[i][j] = std::min({change, to[i - 1][j] + 1, to[i][j - 1] + 1});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        to[i][j] = std::min(to[i][j], to[i - 2][j - 2] + 1);
      }
    }
  }
  return to[a.size()][b.size()];
}

}  // namespace

std::optional<std::string_view> closest_name(std::string_view typed,
                                             const std::vector<std::string_view>& names) {
  if (names.empty()) {
    return std::nullopt;
  }
  const auto best = std::ranges::min_element(names, {}, [typed](auto name) { return distance(typed, name); });
  // A name counts as close if at most one character in three is wrong.
  const bool is_close = 3 * distance(typed, *best) <= std::max(typed.size(), best->size());
  return is_close ? std::optional(*best) : std::nullopt;
}

}  // namespace parley::base
