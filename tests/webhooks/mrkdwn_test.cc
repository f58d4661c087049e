// Tests the conversion of Slack's mrkdwn.
#include "webhooks/slack/mrkdwn.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <ctime>

#include "service/markdown/mentions.h"
#include "tests/webhooks/text_helpers.h"

namespace parley::webhooks {
namespace {

std::string converted(std::string_view mrkdwn, const MrkdwnOptions& options = {}) {
  return with_visible_joiners(convert_mrkdwn(mrkdwn, {}, options).text);
}

TEST(Mrkdwn, ConvertsEmphasis) {
  EXPECT_EQ(converted("*bold*, _italic_ and (~struck~)"), "**bold**, *italic* and (~~struck~~)");
  EXPECT_EQ(converted("*a _b_ c*"), "**a** ***b*** **c**");
  EXPECT_EQ(converted("_snake_case_ *`code`* *<https://a.org|b>*"),
            "*snake_case* **`code`** **[b](https://a.org)**");
  EXPECT_EQ(converted("*警告*：🔥 *Größe*"), "**警告**：🔥 **Größe**");
}

TEST(Mrkdwn, AcceptsMarkdownsBoldButNotOtherDoubleAsterisks) {
  EXPECT_EQ(converted("**Firing**, (**two words**)"), "**Firing**, (**two words**)");
  EXPECT_EQ(converted("*a **b** c* d"), "**a b c** d");
  for (const char* const text : {"2**3**4", "a ** b ** c", "**/a/**", "f(**a) g(**b)", "**a\nb**"}) {
    EXPECT_EQ(replaced(converted(text), "¦", ""), text);
  }
  EXPECT_THAT(converted("**/a/**"), ::testing::HasSubstr("¦"));
}

TEST(Mrkdwn, LeavesOtherMarkersAsText) {
  for (const char* const text : {"2*3*4 and a * b", "a_b_c __init__", "größe_a_", "/var/*/log/*", "*a\nb*",
                                 "~/a ~/b", "<nil> a < b > c", "https://a.org/?b=_c_", "***¦a***", "~¦~a~¦~",
                                 "[a]¦(https://a.org)", "¦# Title", "@¦all"}) {
    EXPECT_EQ(converted(replaced(text, "¦", "")), text);
  }
}

TEST(Mrkdwn, DecodesOnlyThreeEntitiesAndOnlyOnce) {
  EXPECT_EQ(converted("a &lt;!here&gt; &amp;lt; &quot; &"), "a <!here> &lt; &quot; &");
}

TEST(Mrkdwn, RestoresTextThatSlackTookForAPhoneNumber) {
  EXPECT_EQ(converted("call <tel:5550100|555-0100> `<tel:5550100|555-0100>`"), "call 555-0100 `555-0100`");
  EXPECT_EQ(converted("<tel:5550100|the desk>"), "the desk (tel:5550100)");
}

TEST(Mrkdwn, ConvertsCode) {
  EXPECT_EQ(converted("`*a* &lt; <!here>` `<http://a.org|a.org>`"), "`*a* < <!here>` `a.org`");
  EXPECT_EQ(converted("run ```make\n  all``` now"), "run \n```\nmake\n  all\n```\nnow");
  EXPECT_EQ(converted("```\r\n<https://a.org>\r\n```\r\nb"), "```\nhttps://a.org\n```\nb");
  EXPECT_EQ(converted("```never closed"), "ˋˋˋnever closed");
}

TEST(Mrkdwn, ConvertsQuotes) {
  EXPECT_EQ(converted(">a\n&gt; *b*\nc > d"), "> a\n> **b**\nc > d");
  EXPECT_EQ(converted("a\n&gt;&gt;&gt; b\nc"), "a\n> b\n> c");
}

TEST(Mrkdwn, ConvertsLinks) {
  EXPECT_EQ(converted("<https://a.org/?b=1&amp;c=2|x | y &gt; z>"), "[x | y > z](https://a.org/?b=1&c=2)");
  EXPECT_EQ(converted("<https://a.org/b> <mailto:a@b.org|Ann>"), "https://a.org/b [Ann](mailto:a@b.org)");
  EXPECT_EQ(converted("<|Runbook> <slack://open|App>"), "Runbook App (slack://open)");
}

TEST(Mrkdwn, ResolvesIds) {
  const auto only = [](const char* known_id, const char* name) {
    return
        [=](std::string_view id) { return id == known_id ? std::optional<std::string>(name) : std::nullopt; };
  };
  const std::string text =
      convert_mrkdwn(
          "<@U1|old>, <@U2|bob> <@U3> <#C1|old> <#C2|ops> <!subteam^S1|@devs> <!channel> <!here|here>.",
          {.account_name = only("U1", "ann"), .room_name = only("C1", "general")})
          .text;
  EXPECT_EQ(with_visible_joiners(text), "@ann, @¦bob @¦U3 #general #ops @¦devs @all @here.");
  EXPECT_THAT(service::find_mentions(text), ::testing::ElementsAre("ann", "all", "here."));
}

TEST(Mrkdwn, MentionsPlainNamesOnlyOnRequest) {
  EXPECT_EQ(converted("*@ann_b*, @channel. a@b.org `@c`", {.links_names = true}),
            "**@ann_b**, @all. a@b.org `@c`");
}

TEST(Mrkdwn, FormatsDatesInUtc) {
  EXPECT_EQ(converted("<!date^1800000000^On {date_long} at {time}|x>"),
            "On Friday, January 15, 2027 at 08:00 UTC");
  EXPECT_EQ(converted("<!date^1800000000^{date_short_pretty}^https://a.org|x>"),
            "[Jan 15, 2027](https://a.org)");
  EXPECT_EQ(converted("<!date^99999999999999999999^{date}|soon> <!date^1^{unknown}|later>"), "soon later");
}

TEST(Mrkdwn, KeepsReferencesWithoutFormatting) {
  EXPECT_EQ(converted("> *a* `b` <https://a.org|c>", {.has_formatting = false}),
            "¦> *¦a* ˋb` [c](https://a.org)");
}

// Returns the CPU time for converting 256,000 bytes of repeated `piece`, divided into `text_count` texts.
// There is no size limit, so that all of the input is converted.
std::clock_t conversion_time(std::string_view piece, std::size_t text_count) {
  const std::string text = repeated(piece, 256'000 / text_count / piece.size());
  const std::clock_t start = std::clock();
  for (; text_count > 0; --text_count) {
    EXPECT_GT(convert_mrkdwn(text, {}, {.links_names = true}, SIZE_MAX).text.size(), text.size() / 5)
        << piece;
  }
  return std::clock() - start;
}

// With quadratic time, one long text would take 64 times as long as the same bytes in 64 short texts.
TEST(Mrkdwn, ConvertsPathologicalTextInLinearTime) {
  for (const std::string_view piece :
       {"*",    "*a ", "*a* ", "*:* ", "_*~a", "<",   "<a", "<http://a|", "`",       "`a ", "```a", "&",
        "&gt;", "@a",  "@.",   "[",    "](",   "a\n", "/_", "<!date^1^{", "http://", "1",   "# "}) {
    EXPECT_LT(conversion_time(piece, 1), 8 * conversion_time(piece, 64) + CLOCKS_PER_SEC / 5) << piece;
  }
}

}  // namespace
}  // namespace parley::webhooks
