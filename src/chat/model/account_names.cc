#include "chat/model/account_names.h"

#include <algorithm>

#include "base/limits.h"

namespace parley::chat {
namespace {

bool is_name_char(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

}  // namespace

std::string fold_name(std::string_view text) {
  std::string folded(text);
  for (char& c : folded) {
    if (c >= 'A' && c <= 'Z') {
      c = static_cast<char>(c - 'A' + 'a');
    }
  }
  return folded;
}

bool is_valid_name(std::string_view folded) {
  return !folded.empty() && folded.size() <= base::kMaxNameBytes && std::ranges::all_of(folded, is_name_char);
}

std::vector<std::string> find_mentions(std::string_view body) {
  std::vector<std::string> names;
  if (!body.contains('@')) {
    return names;
  }
  const std::string folded = fold_name(body);
  const std::string_view text = folded;
  for (std::size_t at = text.find_first_of("@`"); at < text.size() && names.size() < base::kMaxMentions;
       at = text.find_first_of("@`", at)) {
    if (text[at] == '`') {
      const std::string_view fence = text.substr(at, 3) == "```" ? "```" : "`";
      const std::size_t end = text.find(fence, at + fence.size());
      at = (end == std::string_view::npos ? at : end) + fence.size();
      continue;
    }
    const bool begins_word = at == 0 || (!is_name_char(text[at - 1]) && text[at - 1] != '/');
    const std::string_view rest = text.substr(++at);
    if (const std::string_view name(rest.begin(), std::ranges::find_if_not(rest, is_name_char));
        begins_word && !name.empty()) {
      names.emplace_back(name);
    }
  }
  return names;
}

}  // namespace parley::chat
