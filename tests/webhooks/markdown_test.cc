// Tests the writer of Parley's Markdown: escaping, emphasis, links and the size limit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <md4c.h>

#include <array>
#include <random>
#include <utility>
#include <vector>

#include "base/text/terminal_escaping.h"
#include "service/markdown/chat_dialect.h"
#include "service/markdown/mentions.h"
#include "tests/support/test_environment.h"
#include "tests/webhooks/text_helpers.h"
#include "webhooks/markdown/escaping.h"
#include "webhooks/markdown/writer.h"

namespace parley::webhooks {
namespace {

Markdown write_spans(const std::vector<Span>& spans, std::size_t max_bytes = base::kMaxBodyBytes) {
  MarkdownWriter writer(max_bytes);
  for (const Span& span : spans) {
    writer.add(span);
  }
  return std::move(writer).finish();
}

std::string written(const std::vector<Span>& spans) { return with_visible_joiners(write_spans(spans).text); }

Span link_span(const std::string& label, const std::string& url) {
  return {.kind = SpanKind::link, .text = label, .url = url};
}

TEST(MarkdownWriter, LeavesOrdinaryTextUnchanged) {
  for (const char* const text :
       {"snake_case and __init__", "2*3*4, rm *.o *.a", "ann@example.org node_modules/@scope", "C:\\dir\\*",
        "it`s, isn`t", "one ` alone", "a[0](x) <b> &amp; ~5 | 6", "#7 is -1.5", "  indented\n\n\nlines",
        "https://example.org/?q=(_a_)&b=@c&d='*e*'", "https://example.org/Köln?user=@ann",
        "https://example.org/wiki/Café_de_Flore"}) {
    EXPECT_EQ(written({{.text = text}}), text);
  }
}

TEST(MarkdownWriter, BreaksUpMarkupInLiteralText) {
  for (const char* const expected :
       {"*¦a* **¦b**", "_¦one_", "~¦~a~¦~", "@¦all (@¦ann)", "[a]¦(https://example.org)", "\\¦*a\\*", "¦> a",
        "¦## a", "¦- a\n¦* b\n¦12) c", "a\n\n¦---\n\nb", "a | b\n¦--|--", "https://example.org/会。@¦all",
        "https://example.org/会**¦重要**"}) {
    EXPECT_EQ(written({{.text = replaced(expected, "¦", "")}}), expected);
  }
  EXPECT_EQ(written({{.text = "`a` ```"}}), "ˋa` ˋˋˋ");
}

TEST(MarkdownWriter, FindsMarkupThatIsSplitBetweenSpans) {
  EXPECT_EQ(written({{.text = "@"}, {.text = "all [a]"}, {.text = "("}, {.text = "http://b)"}}),
            "@¦all [a]¦(http://b)");
}

TEST(MarkdownWriter, RemovesControlCharactersAndRepairsTheEncoding) {
  EXPECT_EQ(written({{.text = std::string("@\0all\r\n\x1b\xff", 9)}}), "@¦all\n\\xff");
}

TEST(MarkdownWriter, NarrowsEmphasisToWhereParleyShowsIt) {
  const Style bold{.is_bold = true};
  EXPECT_EQ(written({{.text = " a b ", .style = bold}}), " **a b** ");
  EXPECT_EQ(written({{.text = ":fire: Disk full", .style = bold}}), ":fire: **Disk full**");
  EXPECT_EQ(written({{.text = "see https://a-b.org/", .style = bold}}), "**see** https://a-b.org/");
  EXPECT_EQ(written({{.text = "un"}, {.text = "believ", .style = bold}, {.text = "able"}}), "unbelievable");
  EXPECT_EQ(written({{.text = "`a b", .style = bold}}), "`a **b**");
  EXPECT_EQ(written({{.text = "a* b", .style = bold}}), "**a*¦ b**");
  EXPECT_EQ(written({{.text = "Größe", .style = {true, true, true}}}), "***~~Größe~~***");
}

TEST(MarkdownWriter, KeepsCodeAndMentionsApartFromTheirNeighbors) {
  EXPECT_EQ(written({{.text = "a"}, {.kind = SpanKind::code, .text = "b``c"}}), "a¦`` b`¦`c ``");
  const std::vector<Span> spans = {{.text = "cc"}, {.kind = SpanKind::mention, .text = "ann"}, {.text = "s"}};
  EXPECT_EQ(written(spans), "cc @ann¦s");
  EXPECT_THAT(service::find_mentions(write_spans(spans).text), ::testing::ElementsAre("ann"));
  EXPECT_EQ(written({{.kind = SpanKind::mention, .text = "a @all"}}), "@¦a @¦all");
}

TEST(MarkdownWriter, WritesOnlyLinksThatParleyShows) {
  EXPECT_EQ(written({link_span("", "https://a.org/b")}), "https://a.org/b");
  EXPECT_EQ(written({link_span("", "https://a.org/b"), {.text = "c"}}),
            "[https://a.org/b](https://a.org/b)c");
  EXPECT_EQ(written({link_span("a](http://b) c", "https://a.org/) @all")}),
            "[a］(http://b) c](https://a.org/%29%20@all)");
  EXPECT_EQ(written({link_span("Run", "javascript:alert(1)")}), "Run (javascript:alert(1))");
  EXPECT_EQ(written({link_span(repeated("a", 201), "https://a.org")}),
            repeated("a", 201) + " [link](https://a.org)");
  EXPECT_EQ(written({link_span(repeated("😀", 101), "https://a.org")}),
            repeated("😀", 101) + " [link](https://a.org)");
}

TEST(MarkdownWriter, CutsOnlyAMessageThatExceedsTheLimit) {
  const std::string fits = repeated("a", base::kMaxBodyBytes);
  EXPECT_EQ(write_spans({{.text = fits + "\n\n"}}).text, fits);
  const Markdown cut = write_spans({{.text = fits + "a"}});
  EXPECT_TRUE(cut.is_cut);
  EXPECT_EQ(cut.text.size(), base::kMaxBodyBytes);
  EXPECT_TRUE(cut.text.ends_with(kCutNotice));
}

TEST(MarkdownWriter, CutsAtABoundaryAndClosesTheMarkup) {
  const auto before_notice = [](const Markdown& cut) {
    EXPECT_TRUE(cut.is_cut && cut.text.size() <= 1'000 && cut.text.size() > 500 && base::is_utf8(cut.text));
    return replaced(cut.text, "\n\n" + std::string(kCutNotice), "");
  };
  using ::testing::EndsWith;
  EXPECT_THAT(before_notice(write_spans({{.text = repeated("one whole line\n", 99)}}, 1'000)),
              EndsWith("line"));
  EXPECT_THAT(before_notice(write_spans({{.text = repeated("word ", 300), .style = {true}}}, 1'000)),
              EndsWith(" word**"));
  EXPECT_THAT(before_notice(write_spans({{.text = repeated("会", 400)}}, 1'000)), EndsWith("会"));
  EXPECT_THAT(before_notice(write_spans(std::vector(99, link_span("a", "https://a.org")), 1'000)),
              EndsWith("[a](https://a.org)"));
  MarkdownWriter writer(1'000);
  writer.add_code_block(repeated("ping @all now\n", 99));
  EXPECT_THAT(before_notice(std::move(writer).finish()), EndsWith("ping @all now\n```"));
}

// The numbers of block and inline elements that the Markdown parser MD4C finds in a text.
struct Parsed {
  int blocks = 0;  // The number of blocks that are not plain paragraphs.
  int spans = 0;
};

Parsed parse_with_md4c(const std::string& text) {
  Parsed parsed;
  const MD_PARSER parser{.flags = MD_FLAG_NOHTML | MD_FLAG_NOINDENTEDCODEBLOCKS | MD_FLAG_TABLES,
                         .enter_block =
                             [](MD_BLOCKTYPE type, void*, void* result) {
                               static_cast<Parsed*>(result)->blocks +=
                                   type == MD_BLOCK_DOC || type == MD_BLOCK_P ? 0 : 1;
                               return 0;
                             },
                         .leave_block = [](MD_BLOCKTYPE, void*, void*) { return 0; },
                         .enter_span =
                             [](MD_SPANTYPE, void*, void* result) {
                               ++static_cast<Parsed*>(result)->spans;
                               return 0;
                             },
                         .leave_span = [](MD_SPANTYPE, void*, void*) { return 0; },
                         .text = [](MD_TEXTTYPE, const MD_CHAR*, MD_SIZE, void*) { return 0; }};
  EXPECT_EQ(md_parse(text.data(), static_cast<MD_SIZE>(text.size()), &parser, &parsed), 0);
  return parsed;
}

// Returns a few lines that are dense with markup. No line is blank, because MarkdownWriter drops blank lines
// at both ends of a message, and a test expects it to keep every line as it is.
std::string random_markup(std::mt19937& random) {
  static constexpr auto kPieces = std::to_array<std::string_view>({"*",
                                                                   "**",
                                                                   "_",
                                                                   "~",
                                                                   "~~~",
                                                                   "`",
                                                                   "```",
                                                                   "[",
                                                                   "]",
                                                                   "(",
                                                                   ")",
                                                                   "](http://a.org)",
                                                                   "http://a.org/",
                                                                   "@",
                                                                   "@all",
                                                                   "#",
                                                                   ">",
                                                                   "- ",
                                                                   "-",
                                                                   "|",
                                                                   "1. ",
                                                                   "\\",
                                                                   "<",
                                                                   "!",
                                                                   "/",
                                                                   ".",
                                                                   "a",
                                                                   "ä",
                                                                   "会",
                                                                   " "});
  std::string text;
  for (auto lines = 1 + random() % 4; lines > 0; --lines) {
    std::string line;
    for (auto pieces = 1 + random() % 8; pieces > 0; --pieces) {
      line += kPieces.at(random() % kPieces.size());
    }
    text += (text.empty() ? "" : "\n") + (base::is_blank(line) ? "a" : line);
  }
  return text;
}

// Checks that escaped text contains no mentions, and no markup that the Markdown parser MD4C can find.
// Emphasis is not checked, because Parley's rules for it differ from the CommonMark rules that MD4C follows.
TEST(MarkdownWriter, RandomLiteralTextStaysTheSameText) {
  const auto seed = parley::testing::number_from_environment("PARLEY_SEED", 1);
  std::mt19937 random(seed);
  for (int run = 0; run < 10'000; ++run) {
    const std::string text = random_markup(random);
    const std::string markdown = write_spans({{.text = text}}).text;
    SCOPED_TRACE("PARLEY_SEED=" + std::to_string(seed) + "\n" + with_visible_joiners(markdown));
    ASSERT_EQ(replaced(replaced(markdown, kWordJoiner, ""), kBacktickSubstitute, "`"), text);
    ASSERT_THAT(service::find_mentions(markdown), ::testing::IsEmpty());
    ASSERT_EQ(parse_with_md4c(markdown).blocks, 0);
    std::string prose;
    for (const std::string_view line : service::lines_outside_code_blocks(markdown)) {
      ASSERT_EQ(parse_with_md4c("x " + service::mask_literal_markup(line)).spans, 0);
      prose += (prose.empty() ? "" : "\n") + std::string(line);
    }
    ASSERT_EQ(prose, markdown);
  }
}

}  // namespace
}  // namespace parley::webhooks
