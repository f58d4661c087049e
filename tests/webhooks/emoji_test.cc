// Tests how Slack's shortcodes become emoji.
#include "webhooks/slack/emoji.h"

#include <gtest/gtest.h>

#include "tests/webhooks/text_helpers.h"
#include "webhooks/incoming.h"
#include "webhooks/slack/emoji_table.h"
#include "webhooks/slack/mrkdwn.h"

namespace parley::webhooks {
namespace {

std::string message_text(const std::string& payload) {
  return with_visible_joiners(read_message(payload).value().body.text);
}

std::string block_text(const std::string& members) {
  return message_text(R"({"blocks": [{)" + members + "}]}");
}

TEST(Emoji, EveryNameOfTheTableIsConverted) {
  EXPECT_GT(emoji_table().size(), 3'000U);
  for (const auto& [name, emoji] : emoji_table()) {
    ASSERT_EQ(replace_shortcodes(":" + std::string(name) + ":"), emoji) << name;
  }
}

TEST(Emoji, ShortcodesHaveSlacksNames) {
  EXPECT_EQ(replace_shortcodes(":warning: :white_check_mark: :+1: :large_green_circle: :flag-de:"),
            "⚠️ ✅ 👍 🟢 🇩🇪");
  EXPECT_EQ(replace_shortcodes(":fire::fire::our_logo::fire:Disk (:x:) 警告:x:"),
            "🔥🔥:our_logo:🔥Disk (❌) 警告❌");
}

TEST(Emoji, ASkinToneSelectsAVariant) {
  EXPECT_EQ(replace_shortcodes(":clap::skin-tone-2: :+1::skin-tone-6::fire:"), "👏🏻 👍🏿🔥");
  EXPECT_EQ(find_emoji("male-technologist::skin-tone-4"), "👨🏽\u200d💻");
  EXPECT_EQ(find_emoji("fire::skin-tone-3"), "🔥");
  EXPECT_EQ(find_emoji("clap::skin-tone-7"), std::nullopt);
  EXPECT_EQ(find_emoji("our_logo::skin-tone-2"), std::nullopt);
}

TEST(Emoji, OtherTextWithColonsStaysText) {
  for (const char* const text :
       {"", ":", "::", ":fire", ": fire:", ":our_logo:", ":our_logo::skin-tone-2:", "10:30:45",
        "main.go:100: error", "std::thread::id", "::thread::id", "00:ab:cd:ef", "fe80::a:b:1", "root:x:0:0",
        "https://a.org/:fire:?q=:x:", "postgres://:key:@db"}) {
    EXPECT_EQ(replace_shortcodes(text), text);
  }
  EXPECT_EQ(replace_shortcodes("https://a.org/:x: :x:"), "https://a.org/:x: ❌");
}

TEST(Emoji, MrkdwnKeepsShortcodesInCodeAndUrls) {
  EXPECT_EQ(convert_mrkdwn(":fire: *Disk :x:* `:x:` <https://a.org/:x:|:x: log>\n```:x:```").text,
            "🔥 **Disk ❌** `:x:` [❌ log](https://a.org/:x:)\n```\n:x:\n```");
  EXPECT_EQ(convert_mrkdwn("*:warning: Disk* _:white_check_mark:_").text, "**⚠️ Disk** *✅*");
}

TEST(Emoji, MarkdownKeepsShortcodesInCodeAndUrls) {
  EXPECT_EQ(replace_shortcodes_in_markdown(":x: `:x:` `` ` :x: `` [:x:](https://a.org/:x:) ` :x:\n:x:"),
            "❌ `:x:` `` ` :x: `` [❌](https://a.org/:x:) ` :x:\n❌");
  EXPECT_EQ(replace_shortcodes_in_markdown("````\n```\n:x:\n````\n:x:\n```\n:x:"),
            "````\n```\n:x:\n````\n❌\n```\n:x:");
}

TEST(Emoji, AllPartsOfAnAttachmentAreConverted) {
  EXPECT_EQ(message_text(R"({"attachments": [{"title": ":fire: Down", "title_link": "https://a.org",
                             "mrkdwn_in": [], "text": ":x:", "footer": "at :clock1:",
                             "fields": [{"title": "Load :fire:", "value": ":x:"}]}]})"),
            "**[🔥 Down](https://a.org)**\n❌\n**Load 🔥:** ❌\n*at 🕐*");
}

TEST(Emoji, BlocksAreConvertedUnlessTheyOptOut) {
  EXPECT_EQ(block_text(R"("type": "header", "text": {"type": "plain_text", "text": ":x: a"})"), "## ❌ a");
  EXPECT_EQ(block_text(R"("type": "section", "text": {"type": "plain_text", "text": ":x:", "emoji": false})"),
            ":x:");
  EXPECT_EQ(block_text(R"("type": "actions", "elements": [
                          {"type": "button", "url": "https://a.org", "text": {"text": ":x: a"}}])"),
            "[❌ a](https://a.org)");
  EXPECT_EQ(block_text(R"("type": "markdown", "text": ":x: `:x:`")"), "❌ `:x:`");
  EXPECT_EQ(block_text(R"("type": "rich_text", "elements": [{"elements": [
                          {"type": "emoji", "name": "clap", "skin_tone": 2},
                          {"type": "emoji", "name": "clap::skin-tone-6"},
                          {"type": "emoji", "name": "our_logo"}]}])"),
            "👏🏻👏🏿:our_logo:");
}

}  // namespace
}  // namespace parley::webhooks
