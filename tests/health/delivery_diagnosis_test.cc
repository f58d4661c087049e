// Tests the findings about push notifications and outgoing hooks.
#include "health/delivery_diagnosis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "health/task_diagnosis.h"

namespace parley::health {
namespace {

using Keys = DeliveryState::Keys;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

constexpr std::int64_t kDiagnosedAt_s = 1'800'000'000;

// Returns each finding in the form "LEVEL SUBJECT: DESCRIPTION [COMMAND]".
std::vector<std::string> delivery_lines(const DeliveryState& state) {
  std::vector<std::string> lines;
  for (const Finding& finding : diagnose_delivery(state, kDiagnosedAt_s)) {
    EXPECT_EQ(finding.remedy.empty(), finding.health == Health::ok) << finding.description;
    EXPECT_TRUE(is_task_subject(finding.subject)) << finding.subject;
    lines.push_back(std::array{"ok ", "warning ", "wrong "}.at(static_cast<std::size_t>(finding.health)) +
                    finding.subject + ": " + finding.description + " [" + finding.command + "]");
  }
  return lines;
}

TEST(DeliveryDiagnosis, SaysNothingAboutUnusedFeatures) {
  EXPECT_THAT(delivery_lines({.is_rehearsal = true, .has_placeholder_contact = true}), IsEmpty());
  EXPECT_THAT(delivery_lines({.keys = Keys::sealed, .has_placeholder_contact = true, .hooks = 1}),
              ElementsAre(StartsWith("ok webhooks: the chat has 1 outgoing hook,")));
}

TEST(DeliveryDiagnosis, UnsealedKeysAreOnlyMentioned) {
  EXPECT_THAT(delivery_lines({.keys = Keys::unsealed, .subscriptions = 2}),
              ElementsAre(AllOf(StartsWith("ok push: 2 devices are subscribed"), HasSubstr("without TLS"))));
}

TEST(DeliveryDiagnosis, WarnsOfFailingPushesAndOfAPlaceholderContact) {
  EXPECT_THAT(
      delivery_lines({.keys = Keys::sealed,
                      .has_placeholder_contact = true,
                      .subscriptions = 9,
                      .failing_subscriptions = 2,
                      .push_problem = "status 403"}),
      ElementsAre(
          "warning push: pushes to 2 of 9 devices are failing: status 403 [parley admin push --failures]",
          AllOf(StartsWith("warning push"), HasSubstr("placeholder"))));
}

TEST(DeliveryDiagnosis, NamesAtMostFiveFailingHooks) {
  DeliveryState state{.keys = Keys::sealed, .hooks = 8};
  for (std::uint64_t id = 11; id <= 17; ++id) {
    state.failing_hooks.push_back({id, "timed out"});
  }
  const auto lines = delivery_lines(state);
  ASSERT_EQ(lines.size(), 6U);
  EXPECT_EQ(lines.front(),
            "warning webhooks: calls of hook 11 are failing: timed out [parley admin hook deliveries 11]");
  EXPECT_THAT(lines.back(), HasSubstr("2 more hooks"));
}

TEST(DeliveryDiagnosis, ReportsADropForOneDay) {
  DeliveryState state{
      .keys = Keys::sealed, .hooks = 1, .expired = 3, .last_expired_unix_s = kDiagnosedAt_s - 86'399};
  EXPECT_THAT(delivery_lines(state), ElementsAre(StartsWith("ok"), AllOf(StartsWith("warning webhooks"),
                                                                         HasSubstr("missed 3 messages"))));
  --state.last_expired_unix_s;
  EXPECT_THAT(delivery_lines(state), ElementsAre(StartsWith("ok")));
}

TEST(DeliveryDiagnosis, ARestoreIsReportedInPlaceOfItsEffects) {
  DeliveryState state{
      .keys = Keys::sealed, .is_rehearsal = true, .subscriptions = 1, .failing_subscriptions = 1};
  EXPECT_THAT(delivery_lines(state),
              ElementsAre(AllOf(StartsWith("warning push"), HasSubstr("[parley cluster confirm-restore]"))));
  // If the keys for push and webhooks cannot be decrypted, confirm-restore would replace them permanently. So
  // the finding does not offer it as the command to run.
  state.keys = Keys::unreadable;
  EXPECT_THAT(delivery_lines(state), ElementsAre(AllOf(StartsWith("wrong push"), HasSubstr("[]"))));
}

}  // namespace
}  // namespace parley::health
