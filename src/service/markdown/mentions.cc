#include "service/markdown/mentions.h"

#include <md4c.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

#include "base/limits.h"
#include "chat/model/account_names.h"
#include "service/markdown/chat_dialect.h"

namespace parley::service {
namespace {

constexpr std::size_t kMostMentionedNames = base::kMaxMentions + 2;  // Leaves space for @all and @here.

// This text is put in front of each line, so that the parser treats the line as a paragraph, and never as a
// heading, a list item or another kind of block.
constexpr std::string_view kParagraphStart = "x ";

// Collects the parts of one line that are neither code nor part of a named link.
struct ProseCollector {
  std::string_view input;
  std::vector<bool> is_prose;  // One element for each byte of `input`.
  int open_links = 0;
};

int collect_prose(MD_TEXTTYPE type, const MD_CHAR* text, MD_SIZE size, void* context) {
  auto& collector = *static_cast<ProseCollector*>(context);
  const std::string_view input = collector.input;
  // The parser also reports text that is not in the input, such as a space for a line break. Ignore that
  // text, because it has no offset in `input`.
  const bool is_in_input = !std::less()(text, input.data()) && std::less()(text, &input.back() + 1);
  if (type == MD_TEXT_NORMAL && collector.open_links == 0 && is_in_input) {
    std::fill_n(collector.is_prose.begin() + (text - input.data()), size, true);
  }
  return 0;
}

template <int Change>
int count_open_links(MD_SPANTYPE type, void* /*detail*/, void* context) {
  if (type == MD_SPAN_A) {
    static_cast<ProseCollector*>(context)->open_links += Change;
  }
  return 0;
}

int ignore_markdown_block(MD_BLOCKTYPE /*type*/, void* /*detail*/, void* /*context*/) { return 0; }

// Returns, for each byte of `line`, whether the byte is outside code spans and named links.
std::vector<bool> find_prose(std::string_view line) {
  if (!line.contains('`') && !line.contains("](")) {
    std::vector<bool> all(line.size(), true);
    return all;
  }
  const std::string input = std::string(kParagraphStart) + mask_literal_markup(line);
  ProseCollector collector{.input = input, .is_prose = std::vector<bool>(input.size())};
  const MD_PARSER parser{.abi_version = 0,
                         .flags = MD_FLAG_NOHTML,
                         .enter_block = ignore_markdown_block,
                         .leave_block = ignore_markdown_block,
                         .enter_span = count_open_links<1>,
                         .leave_span = count_open_links<-1>,
                         .text = collect_prose,
                         .debug_log = nullptr,
                         .syntax = nullptr};
  // The parser fails only if it runs out of memory. The rest of the line then mentions nobody.
  md_parse(input.data(), static_cast<MD_SIZE>(input.size()), &parser, &collector);
  return {collector.is_prose.begin() + kParagraphStart.size(), collector.is_prose.end()};
}

bool is_mention_char(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
         c == '-';
}

// Returns true if an "@" that follows the text `before` can start a mention. An "@" after a word is part of
// an email address, and after a slash it is part of a path. It can still start a mention after an ellipsis,
// and in a list of names such as "@ann/@bob".
bool may_start_mention(std::string_view before, std::size_t previous_mention_end) {
  if (before.empty() || before.ends_with("..")) {
    return true;
  }
  if (before.back() == '/') {
    return previous_mention_end == before.size() - 1;
  }
  return !is_mention_char(before.back()) || (before.back() == '-' && previous_mention_end == before.size());
}

void append_mentions_in_line(std::string_view line, std::vector<std::string>& names) {
  const std::vector<bool> is_prose = find_prose(line);
  std::size_t previous_end = std::string_view::npos;
  for (std::size_t at = 0; at < line.size() && names.size() < kMostMentionedNames;) {
    if (line[at] != '@') {
      at += std::max<std::size_t>(url_length_at(line, at), 1);
      continue;
    }
    const std::size_t sign = at;
    const std::string_view rest = line.substr(sign + 1);
    const std::string_view typed(rest.begin(), std::ranges::find_if_not(rest, is_mention_char));
    at += typed.size() + 1;
    if (typed.empty() || is_accented_letter_at(line, at) ||
        !may_start_mention(line.substr(0, sign), previous_end)) {
      continue;
    }
    previous_end = at;
    if (std::string name = chat::fold_name(typed);
        is_prose[sign] && std::ranges::find(names, name) == names.end()) {
      names.push_back(std::move(name));
    }
  }
}

}  // namespace

std::vector<std::string> find_mentions(std::string_view body) {
  std::vector<std::string> names;
  if (!body.contains('@')) {
    return names;
  }
  for (const std::string_view line : lines_outside_code_blocks(body)) {
    if (line.contains('@')) {
      append_mentions_in_line(line, names);
    }
  }
  return names;
}

}  // namespace parley::service
