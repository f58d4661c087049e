// Tests how the bodies of incoming requests become messages.
#include "webhooks/incoming.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/read_file_or_empty.h"
#include "tests/support/test_environment.h"
#include "tests/webhooks/text_helpers.h"
#include "webhooks/payload_limits.h"

namespace parley::webhooks {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string name_of(RefusalKind kind) {
  switch (kind) {
    case RefusalKind::too_large:
      return "too_large";
    case RefusalKind::invalid_payload:
      return "invalid_payload";
    case RefusalKind::invalid_attachments:
      return "invalid_attachments";
    case RefusalKind::invalid_blocks:
      return "invalid_blocks";
    case RefusalKind::no_text:
      return "no_text";
  }
  return "unknown";
}

// Returns the message's text, or a description of the refusal.
std::string result_of(std::string_view body) {
  const auto message = read_message(body);
  return message ? with_visible_joiners(message->body.text)
                 : name_of(message.error().kind) + ": " + message.error().explanation;
}

std::string result_of_attachment(const std::string& members) {
  return result_of(R"({"attachments": [{)" + members + "}]}");
}

// Each payload has the shape that its sender uses. The expected message is in the .txt file beside it.
TEST(IncomingWebhook, ConvertsThePayloadsOfCommonSenders) {
  const std::string folder = testing::repository_root() / "tests/webhooks/payloads/";
  for (const char* const sender : {"alertmanager", "apprise", "gitea", "grafana", "slack_webhook"}) {
    const std::string path = folder + sender;
    EXPECT_EQ(result_of(testing::read_file_or_empty(path + ".json")) + "\n",
              testing::read_file_or_empty(path + ".txt"));
  }
}

TEST(IncomingWebhook, AcceptsJsonAndForms) {
  EXPECT_EQ(result_of("\xef\xbb\xbf\r\n{\"text\": \"ä\"}\r\n"), "ä");
  EXPECT_EQ(result_of(std::string("\xff\xfe{\0\"\0t\0e\0x\0t\0\"\0:\0\x37\0}\0", 22)), "7");
  EXPECT_EQ(result_of("my_payload=1&payload=%7B%22text%22%3A%22%C3%A4+%26+5%%22%7D&b=2"), "ä & 5%");
  EXPECT_EQ(result_of(R"(payload={"text": "C++ & 100%25"})"), "C++ & 100%25");
  EXPECT_EQ(result_of(R"(payload={"text": "a%26b"}&token=1)"), "a&b");
  EXPECT_EQ(result_of("{\"text\": \"one \\\"\r\n\ttwo\"}"), "one \"\n\ttwo");
}

// A JavaScript sender produces such an escape when it truncates its text in the middle of an emoji.
TEST(IncomingWebhook, ReplacesUnpairedSurrogateEscapes) {
  EXPECT_EQ(result_of(R"({"text": "cut \ud83d"})"), "cut \ufffd");
  EXPECT_EQ(result_of(R"({"text": "\uDE00 \uD83D\uD83D\uDE00\ude00 \ud83d\u0041"})"),
            "\ufffd \ufffd😀\ufffd \ufffdA");
  EXPECT_EQ(result_of(R"({"text": "a\\ud83d"})"), R"(a\ud83d)");
  EXPECT_EQ(result_of("payload=%7B%22text%22%3A%22a%5Cud83d%22%7D"), "a\ufffd");
  EXPECT_THAT(result_of(R"({"text": "\ud83"})"), HasSubstr("malformed"));
  EXPECT_THAT(result_of(R"({"text": "\ud8)"), HasSubstr("malformed"));
}

TEST(IncomingWebhook, IsLenientAboutNullAndNumbers) {
  EXPECT_EQ(
      result_of(R"({"text": 1.5, "attachments": null, "blocks": {}, "username": null, "mrkdwn": null})"),
      "1.5");
  EXPECT_EQ(result_of(R"({"text": "@ann", "link_names": 1, "attachments": [null, 7], "blocks": [null]})"),
            "@ann");
  EXPECT_EQ(result_of(R"({"text": "*a*", "mrkdwn": "false"})"), "*¦a*");
  EXPECT_EQ(result_of_attachment(R"("title": null, "fields": [{"title": "Count:", "value": 0}, null])"),
            "**Count:** 0");
}

TEST(IncomingWebhook, NamesTheCauseOfARefusal) {
  EXPECT_THAT(result_of(" "), StartsWith("invalid_payload: The body is empty."));
  EXPECT_THAT(result_of("text=Hello"), HasSubstr("form with the field \"payload\""));
  EXPECT_THAT(result_of("[]"), HasSubstr("must be an object"));
  EXPECT_THAT(result_of("{\"text\": \"\xe4\"}"), HasSubstr("UTF-8"));
  EXPECT_THAT(result_of(R"({"text": 1e999})"), HasSubstr("number that is too large"));
  EXPECT_THAT(result_of(R"({"text": ["a"]})"), HasSubstr("must be a string"));
  EXPECT_THAT(result_of(R"({"text": "a", "blocks": "[]"})"), StartsWith("invalid_blocks"));
  EXPECT_THAT(result_of(R"({"attachments": {"text": "a"}})"), StartsWith("invalid_attachments"));
  EXPECT_THAT(
      result_of(R"({"text": " \n", "blocks": [{"type": "divider"}], "attachments": [{"color": "good"}]})"),
      StartsWith("no_text"));
  EXPECT_THAT(result_of(R"({"text": "hunter2)"),
              ::testing::AllOf(HasSubstr("line 1, column 18"), HasSubstr("missing closing quote"),
                               ::testing::Not(HasSubstr("hunter2"))));
}

TEST(IncomingWebhook, EnforcesItsLimits) {
  const auto with_extra = [](const std::string& value) { return R"({"text": "a", "extra": )" + value + "}"; };
  const auto nested = [&](std::size_t depth) {
    return with_extra(repeated("[", depth - 1) + repeated("]", depth - 1));
  };
  EXPECT_EQ(result_of(nested(kMaxPayloadDepth)), "a");
  EXPECT_THAT(result_of(nested(kMaxPayloadDepth + 1)), HasSubstr("nested more than 32 levels"));
  EXPECT_THAT(result_of("payload=" + repeated("%5B", 300'000)), HasSubstr("nested more than 32 levels"));
  EXPECT_EQ(result_of(with_extra('"' + repeated("[,", kMaxPayloadValues) + '"')), "a");
  EXPECT_EQ(result_of(with_extra("[" + repeated("0,", kMaxPayloadValues) + "0]")),
            "too_large: The JSON has more than 50000 values.");
  std::string largest = with_extra("0");
  largest.resize(kMaxPayloadBytes, ' ');
  EXPECT_EQ(result_of(largest), "a");
  EXPECT_THAT(result_of(largest + " "), StartsWith("too_large: The body has 1048577 bytes"));
}

TEST(IncomingWebhook, CutsALongMessageVisibly) {
  const auto message = read_message(R"({"attachments": [)" +
                                    repeated(R"({"title": "Disk", "text": "is full"},)", 9'000) + "null]}");
  ASSERT_TRUE(message);
  EXPECT_TRUE(message->body.is_cut);
  EXPECT_LE(message->body.text.size(), base::kMaxBodyBytes);
  EXPECT_TRUE(message->body.text.ends_with(kCutNotice));
}

TEST(IncomingWebhook, KeepsTheUsernameOutOfTheText) {
  const auto message = read_message(R"({"text": "Hello", "username": "Ann"})");
  ASSERT_TRUE(message);
  EXPECT_EQ(message->body.text, "Hello");
}

TEST(IncomingWebhook, ShowsFallbacksOnlyForMissingContent) {
  EXPECT_EQ(result_of_attachment(R"("fallback": "Down", "author_name": "Monitor", "footer": "now")"),
            "Monitor\nDown\n*now*");
  EXPECT_EQ(result_of_attachment(R"("fallback": "Down", "pretext": "Down")"), "Down");
  EXPECT_EQ(result_of_attachment(
                R"("fallback": "a", "color": "good", "blocks": [{"type": "section", "text": "b"}])"),
            "🟢 b");
  EXPECT_EQ(result_of(R"({"text": "Summary", "blocks": [{"type": "chart"}]})"),
            "*(A block of the type \"chart\" cannot be shown.)*\n\nSummary");
}

TEST(IncomingWebhook, MarksTheColorOfAnAttachment) {
  const auto with_color = [](const std::string& color) {
    return result_of_attachment(R"("text": "a", "color": ")" + color + '"');
  };
  EXPECT_EQ(with_color("#D63232"), "🔴 a");
  EXPECT_EQ(with_color("#f80"), "🟠 a");
  EXPECT_EQ(with_color("warning"), "🟡 a");
  EXPECT_EQ(with_color("ff00"), "🟢 a");
  EXPECT_EQ(with_color("#800080"), "🟣 a");
  EXPECT_EQ(with_color("#cccccc"), "⚪ a");
  EXPECT_EQ(with_color("#12345g"), "a");
  EXPECT_EQ(result_of_attachment(R"("text": "```a```", "color": "good")"), "🟢\n```\na\n```");
}

}  // namespace
}  // namespace parley::webhooks
