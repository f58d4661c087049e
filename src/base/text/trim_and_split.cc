#include "base/text/trim_and_split.h"

#include <algorithm>
#include <cstddef>

namespace parley::base {
namespace {

constexpr std::string_view kWhitespace[] = {" ", "\t", "\r", "\n", "\v", "\f", "\u00a0"};

}  // namespace

std::string_view trimmed(std::string_view text) {
  const auto* const end = std::ranges::end(kWhitespace);
  const auto* blank = end;
  do {
    blank = std::ranges::find_if(kWhitespace, [text](std::string_view it) { return text.starts_with(it); });
    text.remove_prefix(blank == end ? 0 : blank->size());
  } while (blank != end);
  do {
    blank = std::ranges::find_if(kWhitespace, [text](std::string_view it) { return text.ends_with(it); });
    text.remove_suffix(blank == end ? 0 : blank->size());
  } while (blank != end);
  return text;
}

std::vector<std::string_view> split_list(std::string_view text) {
  std::vector<std::string_view> items;
  while (!text.empty()) {
    const std::size_t length = std::min(text.find(','), text.size());
    if (const std::string_view item = trimmed(text.substr(0, length)); !item.empty()) {
      items.push_back(item);
    }
    text.remove_prefix(std::min(length + 1, text.size()));
  }
  return items;
}

}  // namespace parley::base
