#include "webhooks/markdown/code_spans.h"

#include <algorithm>
#include <cstddef>

namespace parley::webhooks {
namespace {

std::size_t backtick_count(std::string_view text) {
  return std::min(text.find_first_not_of('`'), text.size());
}

// `text` must start with the backticks that open a code span or a code block. Returns the length of that
// code, including its backticks. An unclosed code span extends to the end of its line, and an unclosed code
// block extends to the end of `text`.
std::size_t markdown_code_length(std::string_view text) {
  constexpr std::size_t kFenceBackticks = 3;
  const std::size_t opener = backtick_count(text);
  const bool is_block = opener >= kFenceBackticks;
  std::size_t at = opener;
  while (at < text.size() && (is_block || text[at] != '\n')) {
    const std::size_t closer = backtick_count(text.substr(at));
    at += std::max<std::size_t>(closer, 1);
    if (is_block ? closer >= opener : closer == opener) {
      break;
    }
  }
  return at;
}

}  // namespace

std::string convert_outside_code(std::string_view markdown,
                                 const std::function<std::string(std::string_view)>& convert) {
  std::string converted;
  while (!markdown.empty()) {
    const bool is_code = markdown.starts_with('`');
    const std::string_view part =
        markdown.substr(0, is_code ? markdown_code_length(markdown) : markdown.find('`'));
    converted += is_code ? std::string(part) : convert(part);
    markdown.remove_prefix(part.size());
  }
  return converted;
}

}  // namespace parley::webhooks
