// Tests outgoing calls: secrets, signatures, requests and responses.
#include "webhooks/outgoing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "outbound/request_checks.h"

namespace parley::webhooks {
namespace {

constexpr std::int64_t kNow_s = 1'800'000'000;  // 2027-01-15 08:00:00 UTC

// The published test vector of Standard Webhooks.
TEST(SigningSecret, ReproducesTheReferenceSignature) {
  const auto secret = SigningSecret::parse("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
  ASSERT_TRUE(secret);
  EXPECT_EQ(secret->sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1'614'265'330, R"({"test": 2432232314})"),
            "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
}

TEST(SigningSecret, IsRandomAndSurvivesBeingSavedInAFile) {
  const std::string text = SigningSecret::generate().reveal();
  EXPECT_THAT(text, ::testing::MatchesRegex("whsec_[A-Za-z0-9+/]{43}="));
  EXPECT_NE(text, SigningSecret::generate().reveal());
  EXPECT_EQ(SigningSecret::parse("\xef\xbb\xbf " + text + "\r\n").value().reveal(), text);
}

TEST(SigningSecret, NamesTheCauseOfARefusal) {
  EXPECT_EQ(SigningSecret::parse("hunter2").error(), "the secret must begin with whsec_");
  EXPECT_EQ(SigningSecret::parse("whsec_a b").error(), "the part of the secret after whsec_ is not base64");
  EXPECT_EQ(SigningSecret::parse("whsec_AAAA").error(), "the secret has 3 bytes, but must have 24 to 64");
  EXPECT_FALSE(SigningSecret::parse("whsec_ä" + std::string(30, 'A')));
  EXPECT_FALSE(SigningSecret::parse("whsec_" + std::string(88, 'A')));
}

TEST(OutgoingWebhook, BuildsASignedRequestUnderTheAddressRules) {
  const std::array secrets = {SigningSecret::generate(), SigningSecret::generate()};
  const Call call{.id = {.cluster = {{0xab}}, .hook = 3, .position = base::Position(77)},
                  .url = "https://bot.example.org/in",
                  .json_body = R"({"type":"message.created"})"};
  const outbound::Request request = make_request(call, secrets, kNow_s);
  const std::string id = "msg_ab000000000000000000000000000000_3_77";
  const std::string signatures =
      secrets[0].sign(id, kNow_s, call.json_body) + " " + secrets[1].sign(id, kNow_s, call.json_body);
  EXPECT_EQ(request.method, "POST");
  EXPECT_EQ(request.url, call.url);
  EXPECT_EQ(request.source, outbound::UrlSource::api);
  EXPECT_EQ(request.body, call.json_body);
  EXPECT_TRUE(request.discards_large_response);
  EXPECT_EQ(request.headers, (outbound::Headers{{"content-type", "application/json"},
                                                {"webhook-id", id},
                                                {"webhook-timestamp", "1800000000"},
                                                {"webhook-signature", signatures}}));
}

TEST(OutgoingWebhook, AcceptsOnlyHttpsUrls) {
  const std::array secrets = {SigningSecret::generate()};
  const auto refusal_of = [&](const std::string& url) {
    const auto destination = outbound::check_request(make_request({.url = url}, secrets, kNow_s));
    return destination ? "" : destination.error().message;
  };
  EXPECT_EQ(refusal_of("https://bot.example.org/in?token=1"), "");
  EXPECT_EQ(refusal_of("http://bot.example.org"), "the URL must begin with https://");
  EXPECT_THAT(refusal_of("https://ann:pw@bot.example.org"), ::testing::HasSubstr("password"));
}

TEST(OutgoingWebhook, ClassifiesResponses) {
  const auto outcome_of = [](unsigned status, const std::string& retry_after = "") {
    return classify(outbound::Response{status, {{"retry-after", retry_after}}, "secret"}, kNow_s);
  };
  for (const unsigned status : {200U, 204U, 299U}) {
    EXPECT_EQ(outcome_of(status).kind, OutcomeKind::delivered) << status;
  }
  EXPECT_EQ(outcome_of(410).kind, OutcomeKind::gone);
  for (const unsigned status : {301U, 400U, 404U, 429U, 500U}) {
    EXPECT_EQ(outcome_of(status).kind, OutcomeKind::retry) << status;
  }
  EXPECT_EQ(outcome_of(500).problem, "the receiver responded with HTTP status 500");
  EXPECT_EQ(outcome_of(500).retry_after_s, 0);
  EXPECT_EQ(outcome_of(429, "120").retry_after_s, 120);
  EXPECT_EQ(outcome_of(503, "Fri, 15 Jan 2027 09:00:00 GMT").retry_after_s, 3'600);
  const Outcome failed =
      classify(std::unexpected(outbound::Failure{outbound::FailureKind::timed_out, "slow"}), kNow_s);
  EXPECT_EQ(failed.kind, OutcomeKind::retry);
  EXPECT_EQ(failed.problem, "slow");
}

TEST(OutgoingWebhook, ReadsAReply) {
  const auto json = read_reply({200, {}, R"({"text": "*Done*", "response_type": "ephemeral"})"}).value();
  ASSERT_TRUE(json);
  EXPECT_EQ(json->body.text, "**Done**");
  EXPECT_TRUE(json->is_ephemeral);
  const auto markdown =
      read_reply({200, {{"content-type", "Text/Markdown; charset=utf-8"}}, "*Done*\r\n"}).value();
  ASSERT_TRUE(markdown);
  EXPECT_EQ(markdown->body.text, "*Done*");
  EXPECT_FALSE(markdown->is_ephemeral);
  EXPECT_EQ(read_reply({200, {}, R"({"text": )"}).error().kind, RefusalKind::invalid_payload);
}

TEST(OutgoingWebhook, ExplainsWhyAnOversizedReplyIsNotPosted) {
  const auto reply = read_reply({.status = 200, .is_body_discarded = true});
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().explanation, "The body has more than 1048576 bytes.");
}

TEST(OutgoingWebhook, TakesNoAcknowledgmentOrErrorForAReply) {
  for (const char* const body : {"", "OK", "<html>", R"({"success": true})", "[]"}) {
    EXPECT_FALSE(read_reply({200, {{"content-type", "text/plain"}}, body}).value()) << body;
  }
  EXPECT_FALSE(read_reply({500, {}, R"({"text": "A stack trace"})"}).value());
}

}  // namespace
}  // namespace parley::webhooks
