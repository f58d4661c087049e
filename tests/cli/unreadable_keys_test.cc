// Tests how `parley cluster confirm-restore` finds out whether the cluster has replaced its keys.
#include "cli/context/unreadable_keys.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace parley::cli {
namespace {

v1::GetHealthResponse response_with_finding(std::string_view subject, v1::Severity severity) {
  v1::GetHealthResponse response;
  v1::Finding& finding = *response.add_findings();
  finding.set_subject(std::string(subject));
  finding.set_severity(severity);
  return response;
}

TEST(UnreadableKeys, OnlyFindingsAboutPushAndWebhooksRevealTheStateOfTheKeys) {
  EXPECT_EQ(key_state_of(response_with_finding("majority", v1::SEVERITY_ERROR)), KeyState::not_reported);
  EXPECT_EQ(key_state_of(response_with_finding("push", v1::SEVERITY_WARNING)), KeyState::readable);
  EXPECT_EQ(key_state_of(response_with_finding("webhooks", v1::SEVERITY_ERROR)), KeyState::unreadable);
}

TEST(UnreadableKeys, KeysCountAsReplacedOnlyIfTheyWereUnreadableAndAreNowReadable) {
  EXPECT_EQ(infer_key_change(KeyState::unreadable, KeyState::readable), KeyChange::replaced);
  EXPECT_EQ(infer_key_change(KeyState::unreadable, KeyState::unreadable), KeyChange::still_unreadable);
  EXPECT_EQ(infer_key_change(KeyState::readable, KeyState::readable), KeyChange::none);
}

TEST(UnreadableKeys, ChangeIsUnknownIfOneCheckGaveNoResult) {
  EXPECT_EQ(infer_key_change(KeyState::not_reported, KeyState::readable), KeyChange::unknown);
  EXPECT_EQ(infer_key_change(KeyState::unreadable, KeyState::not_reported), KeyChange::unknown);
  EXPECT_EQ(infer_key_change(KeyState::unknown, KeyState::unknown), KeyChange::unknown);
}

TEST(UnreadableKeys, ClusterWithoutKeysHasNoChange) {
  EXPECT_EQ(infer_key_change(KeyState::not_reported, KeyState::not_reported), KeyChange::none);
}

}  // namespace
}  // namespace parley::cli
