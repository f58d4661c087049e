#include "service/markdown/inline_markup.h"

#include <md4c.h>

#include <algorithm>
#include <functional>
#include <string>

#include "service/markdown/chat_dialect.h"

namespace parley::service {
namespace {

// This text is put in front of each line, so that the parser treats the line as a paragraph, and never as a
// heading, a list item or another kind of block.
constexpr std::string_view kParagraphStart = "x ";

struct RoleCollector {
  std::string_view input;
  std::vector<ByteRole> roles;  // One element for each byte of `input`.
  int open_links = 0;
};

int collect_roles(MD_TEXTTYPE type, const MD_CHAR* text, MD_SIZE size, void* context) {
  auto& collector = *static_cast<RoleCollector*>(context);
  const std::string_view input = collector.input;
  // The parser also reports text that is not in the input, such as a space for a line break. Ignore that
  // text, because it has no offset in `input`.
  const bool is_in_input = !std::less()(text, input.data()) && std::less()(text, &input.back() + 1);
  if (is_in_input && (type == MD_TEXT_NORMAL || type == MD_TEXT_CODE)) {
    const ByteRole text_role = collector.open_links == 0 ? ByteRole::prose : ByteRole::link_label;
    std::fill_n(collector.roles.begin() + (text - input.data()), size,
                type == MD_TEXT_CODE ? ByteRole::code : text_role);
  }
  return 0;
}

template <int Change>
int count_open_links(MD_SPANTYPE type, void* /*detail*/, void* context) {
  if (type == MD_SPAN_A) {
    static_cast<RoleCollector*>(context)->open_links += Change;
  }
  return 0;
}

int ignore_markdown_block(MD_BLOCKTYPE /*type*/, void* /*detail*/, void* /*context*/) { return 0; }

}  // namespace

std::vector<ByteRole> find_byte_roles(std::string_view line) {
  if (!line.contains('`') && !line.contains("](")) {
    std::vector<ByteRole> all(line.size(), ByteRole::prose);
    return all;
  }
  const std::string input = std::string(kParagraphStart) + mask_literal_markup(line);
  RoleCollector collector{.input = input, .roles = std::vector<ByteRole>(input.size(), ByteRole::hidden)};
  const MD_PARSER parser{.abi_version = 0,
                         .flags = MD_FLAG_NOHTML,
                         .enter_block = ignore_markdown_block,
                         .leave_block = ignore_markdown_block,
                         .enter_span = count_open_links<1>,
                         .leave_span = count_open_links<-1>,
                         .text = collect_roles,
                         .debug_log = nullptr,
                         .syntax = nullptr};
  // The result is ignored, because the parser fails only if it runs out of memory. The bytes that it has not
  // reached then keep their initial role, ByteRole::hidden.
  md_parse(input.data(), static_cast<MD_SIZE>(input.size()), &parser, &collector);
  return {collector.roles.begin() + kParagraphStart.size(), collector.roles.end()};
}

}  // namespace parley::service
