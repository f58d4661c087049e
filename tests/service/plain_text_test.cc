// Tests the conversion of a message's Markdown into the text of a push notification.
#include "service/markdown/plain_text.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/text/terminal_escaping.h"

namespace parley::service {
namespace {

TEST(PlainText, RemovesMarkup) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"**Disk** is *almost* _full_, ~~not~~ ***now***", "Disk is almost full, not now"},
      {"**bold *both***", "bold both"},
      {"run `make *all*` or `` a`b ``", "run make *all* or a`b"},
      {"see [the **log**](https://ci.example/a_b_c) now", "see the log now"},
      {"**[[FIRING:1] DiskFull](https://a.example/)**", "[FIRING:1] DiskFull"},
      {"## Title\r\n> quoted\n> > twice\n\n---\n\n- one\n- two", "Title quoted twice - one - two"},
      {"| a | b |\n|---|---|\n| 1 | 2 |", "| a | b | | 1 | 2 |"},
      {"before\n```python\nx = a * b * c\n```\nafter", "before x = a * b * c after"},
      {"```first\nsecond```", "first second"},
      {"a\tb\x1b \x7f c ", "a b c"},
  };
  for (const auto& [body, text] : cases) {
    EXPECT_EQ(plain_text(body), text);
  }
}

TEST(PlainText, KeepsTextThatOnlyResemblesMarkup) {
  for (const char* body : {"2*3*4", "rm *.o and *.a", "snake_case_name", "__init__ and _x_", "a * b * c",
                           "~5 or ~6", "# a comment", "it`s Ann`s", "**unclosed", "<b>&amp;</b>", "[a](b)",
                           "https://a.example/_a_b_", "---", "日本語 🎉", ""}) {
    EXPECT_EQ(plain_text(body), body);
  }
}

TEST(PlainText, KeepsMarkersInsideWordsOfOtherScripts) {
  for (const char* body : {"отчёт_за_март.xlsx", "会议_记录_最终.docx", "长*宽*高", "好的~~谢谢~~",
                           "好的！~~谢谢~~", "цена*число*дни", "café_menu_été", "_отчёт_за", "_会议_记录"}) {
    EXPECT_EQ(plain_text(body), body);
  }
}

TEST(PlainText, RemovesEmphasisInOtherScripts) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"请在**周五之前**交报告", "请在周五之前交报告"},
      {"これは**「重要」**です。*注意*して", "これは「重要」です。注意して"},
      {"这是~~错误~~内容，那是~~错误~~。", "这是错误内容，那是错误。"},
      {"「_重要_」", "「重要」"},
      {"«_очень_» —*важно* _отчёт_за_март_", "«очень» —важно отчёт_за_март"},
      {"🎉**done** ✅~~todo~~", "🎉done ✅todo"},
  };
  for (const auto& [body, text] : cases) {
    EXPECT_EQ(plain_text(body), text);
  }
}

TEST(PlainText, ShowsAWebhooksLiteralTextWithoutItsWordJoiners) {
  EXPECT_EQ(plain_text("*\u2060not emphasized* @\u2060ann"), "*not emphasized* @ann");
  EXPECT_EQ(plain_text("\u2060> not quoted"), "> not quoted");
}

TEST(PlainText, CutsALongBodyBetweenCharacters) {
  std::string euros;
  for (int i = 0; i < 5'000; ++i) {
    euros += "€";
  }
  EXPECT_EQ(plain_text(euros), euros.substr(0, 4'095));
  EXPECT_TRUE(plain_text("```\n" + euros + "\n```").starts_with("€"));
}

TEST(PlainText, AnyMixOfMarkupGivesOneLineOfValidText) {
  constexpr std::array kPieces = {"*",  "**",     "_",    "~~",  "~~~", "`", "```",
                                  "\n", "\r",     " ",    "> ",  "## ", "[", "](https://a.example)",
                                  "é",  "\u2060", "word", "---", "|"};
  std::mt19937 random(20'261'201);
  for (int round = 0; round < 2'000; ++round) {
    std::string body;
    for (auto count = random() % 24; count > 0; --count) {
      body += kPieces.at(random() % kPieces.size());
    }
    const std::string text = plain_text(body);
    ASSERT_TRUE(base::is_utf8(text) && text.size() <= body.size() &&
                text.find_first_of("\r\n") == std::string::npos)
        << body;
  }
}

}  // namespace
}  // namespace parley::service
