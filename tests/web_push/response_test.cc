// Tests how the results of push requests are classified.
#include "web_push/response.h"

#include <gtest/gtest.h>

namespace parley::web_push {
namespace {

constexpr std::int64_t kReceived_s = 1'800'000'000;  // 2027-01-15 08:00:00 UTC

TEST(PushResponse, ClassifiesStatusesWithoutQuotingTheBody) {
  const std::vector<std::pair<PushOutcome, std::vector<unsigned>>> cases = {
      {PushOutcome::accepted, {200, 201, 202}},
      {PushOutcome::subscription_gone, {404, 410}},
      {PushOutcome::rejected, {301, 307, 400, 401, 403, 405, 999}},
      {PushOutcome::too_large, {413}},
      {PushOutcome::retry_later, {408, 429, 500, 503, 599}}};
  for (const auto& [outcome, statuses] : cases) {
    for (const unsigned status : statuses) {
      const PushResult result =
          classify(outbound::Response{.status = status, .body = "hunter2"}, kReceived_s);
      EXPECT_EQ(result.outcome, outcome) << status;
      EXPECT_EQ(result.status, status);
      EXPECT_EQ(result.message.contains(std::to_string(status)), outcome != PushOutcome::accepted) << status;
      EXPECT_FALSE(result.message.contains("hunter2"));
    }
  }
}

TEST(PushResponse, ReadsRetryAfterAsSecondsOrAsADate) {
  const auto wait_s = [](const outbound::Headers& headers) {
    return classify(outbound::Response{.status = 429, .headers = headers}, kReceived_s).retry_after_s;
  };
  EXPECT_EQ(wait_s({{"retry-after", "120"}}), 120);
  EXPECT_EQ(wait_s({{"retry-after", "Fri, 15 Jan 2027 09:00:00 GMT"}}), 3'600);
  EXPECT_EQ(wait_s({{"retry-after", "soon"}}), 0);
  EXPECT_EQ(wait_s({}), 0);
}

TEST(PushResponse, KeepsTheSubscriptionIfNoResponseArrives) {
  using enum outbound::FailureKind;
  for (const auto kind :
       {invalid_request, address_refused, unreachable, untrusted, timed_out, response_too_large, cancelled}) {
    const PushResult result = classify(std::unexpected(outbound::Failure{kind, "the cause"}), kReceived_s);
    const bool is_permanent = kind == invalid_request || kind == address_refused;
    EXPECT_EQ(result.outcome, is_permanent ? PushOutcome::rejected : PushOutcome::retry_later);
    EXPECT_EQ(result.status, 0U);
    EXPECT_EQ(result.message, "the cause");
  }
}

}  // namespace
}  // namespace parley::web_push
