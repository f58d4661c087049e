#include "base/text/closest_name.h"

#include <algorithm>
#include <cstddef>

#include "base/text/ascii_case.h"

namespace parley::base {
namespace {

// Counts the substitutions, insertions, deletions and swaps of adjacent characters that turn `a` into `b`.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<std::size_t>> distances(a.size() + 1, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        distances[i][j] = i + j;
        continue;
      }
      const std::size_t substitution =
          distances[i - 1][j - 1] + (to_lower_ascii(a[i - 1]) == b[j - 1] ? 0 : 1);
      distances[i][j] = std::min({substitution, distances[i - 1][j] + 1, distances[i][j - 1] + 1});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        distances[i][j] = std::min(distances[i][j], distances[i - 2][j - 2] + 1);
      }
    }
  }
  return distances[a.size()][b.size()];
}

}  // namespace

std::optional<std::string_view> closest_name(std::string_view typed,
                                             const std::vector<std::string_view>& names) {
  if (names.empty()) {
    return std::nullopt;
  }
  const auto best =
      std::ranges::min_element(names, {}, [typed](auto name) { return edit_distance(typed, name); });
  // A name counts as close if at most one character in three is wrong.
  const bool is_close = 3 * edit_distance(typed, *best) <= std::max(typed.size(), best->size());
  return is_close ? std::optional(*best) : std::nullopt;
}

}  // namespace parley::base
