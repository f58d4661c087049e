// Tests the API methods of PushService. FakeIntegrations stands in for the code that holds the cluster's keys
// and sends pushes.
#include <string>
#include <utility>
#include <vector>

#include "tests/service/bot_fixture.h"

namespace parley::test {
namespace {

class Push : public BotFixture {
 public:
  // Returns a valid request with the browser keys of RFC 8291's example. The fields in `changes` replace the
  // valid ones.
  static std::string subscription(const std::string& changes = {}) {
    v1::SubscribePushRequest request;
    request.set_endpoint("https://push.example/secret-path");
    request.set_p256dh(
        "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4");
    request.set_auth("BTBZMqHH6r4Tts7J_aSIgg");
    request.set_server_key(FakeIntegrations::kPushKey);
    request.set_app_url("https://chat.example/");
    EXPECT_TRUE(request.MergeFromString(request_from_text("SubscribePush", changes)));
    return request.ShortDebugString();
  }

  [[nodiscard]] User second_session_of_bob() const {
    return {.token = call<v1::LogInResponse>(User(), "name: 'bob' password: 'password one'").token()};
  }
};

TEST_F(Push, DevicesAreListedWithTheirSessionsAndWithoutTheEndpointsPath) {
  EXPECT_EQ(call<v1::GetPushKeyResponse>(bob_).server_key(), FakeIntegrations::kPushKey);
  const User phone = second_session_of_bob();
  call<v1::SubscribePushResponse>(bob_, subscription());
  call<v1::SubscribePushResponse>(phone,
                                  subscription("endpoint: 'https://push.example:8443/b' hide_text: true"));

  const auto list = call<v1::ListPushDevicesResponse>(bob_);
  EXPECT_TRUE(list.push_enabled());
  ASSERT_EQ(list.devices_size(), 2);
  EXPECT_EQ(list.devices(0).push_service(), "https://push.example");
  EXPECT_TRUE(list.devices(0).current());
  EXPECT_EQ(list.devices(1).push_service(), "https://push.example:8443");
  EXPECT_FALSE(list.devices(1).current());
  EXPECT_TRUE(list.devices(1).hide_text());
  EXPECT_FALSE(list.SerializeAsString().contains("secret-path"));
  EXPECT_EQ(call<v1::ListPushDevicesResponse>(ann_).devices_size(), 0);

  call<v1::EndSessionsResponse>(bob_, fmt::format("session_id: '{}'", list.devices(1).session_id()));
  EXPECT_EQ(call<v1::ListPushDevicesResponse>(bob_).devices_size(), 1);
  call<v1::UnsubscribePushResponse>(bob_);
  EXPECT_EQ(call<v1::ListPushDevicesResponse>(bob_).devices_size(), 0);
}

TEST_F(Push, InvalidSubscriptionsNameTheirFieldAndNeverReachTheLog) {
  const std::uint64_t writes = api_.node.writes();
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"endpoint", "http://push.example/secret-path"},
      {"endpoint", "https://private.example/secret-path"},
      {"endpoint", "https://push.example/" + std::string(2'048, 'a')},
      {"p256dh", "B" + std::string(86, 'A')},
      {"auth", "AAAA"},
      {"server_key", "="},
      {"app_url", "https://chat.example"},
      {"app_url", "https://chat.example/#/"},
      {"app_url", "javascript:alert(1)/"},
      {"app_url", "https://chat.example/" + std::string(256, 'a') + "/"},
      {"time_zone", "Mars Base"}};
  for (const auto& [field, value] : cases) {
    const base::Error error =
        refusal(bob_, "SubscribePush", subscription(fmt::format("{}: '{}'", field, value)));
    EXPECT_EQ(error.code, base::Code::invalid_argument) << value;
    EXPECT_EQ(error.field, field) << value;
    EXPECT_FALSE(error.message.contains("secret-path"));
  }
  EXPECT_EQ(refusal(bob_, "SubscribePush", subscription("server_key: 'older-key'")).reason,
            "PUSH_KEY_CHANGED");
  api_.integrations.lose_keys();
  EXPECT_EQ(refusal(bob_, "SubscribePush", subscription()).reason, "KEYS_UNREADABLE");
  EXPECT_EQ(api_.node.writes(), writes);
}

TEST_F(Push, ATestGoesOnlyToTheCallersOwnDevices) {
  EXPECT_EQ(refusal(bob_, "SendTestPush").reason, "SUBSCRIPTION_NOT_FOUND");
  const auto phone = call<v1::SubscribePushResponse>(second_session_of_bob(),
                                                     subscription("endpoint: 'https://push.example/phone'"));
  call<v1::SubscribePushResponse>(bob_, subscription("endpoint: 'https://push.example/desk'"));
  const std::string phone_field = fmt::format("device_id: {}", phone.position());

  const auto own = call<v1::SendTestPushResponse>(bob_);
  EXPECT_EQ(own.delivery().problem(), "https://push.example/desk");
  EXPECT_EQ(own.delivery().http_status(), 403U);
  EXPECT_EQ(own.delivery().node_id(), 1U);
  EXPECT_EQ(call<v1::SendTestPushResponse>(bob_, phone_field).delivery().problem(),
            "https://push.example/phone");
  EXPECT_EQ(refusal(ann_, "SendTestPush", phone_field).reason, "SUBSCRIPTION_NOT_FOUND");
}

TEST_F(Push, WhilePushIsOffDevicesCanOnlyBeListedAndRemoved) {
  call<v1::SubscribePushResponse>(bob_, subscription());
  call<v1::SetPushEnabledResponse>(ann_, "enabled: false");
  EXPECT_FALSE(call<v1::GetIntegrationSettingsResponse>(ann_).push_enabled());
  EXPECT_EQ(refusal(bob_, "GetPushKey").reason, "PUSH_DISABLED");
  EXPECT_EQ(refusal(bob_, "SubscribePush", subscription()).reason, "PUSH_DISABLED");
  EXPECT_EQ(refusal(bob_, "SendTestPush").reason, "PUSH_DISABLED");
  const auto list = call<v1::ListPushDevicesResponse>(bob_);
  EXPECT_FALSE(list.push_enabled());
  EXPECT_EQ(list.devices_size(), 1);
  call<v1::UnsubscribePushResponse>(bob_);
}

TEST_F(Push, IsNotForBots) {
  EXPECT_EQ(refusal(bot, "GetPushKey").reason, "NOT_FOR_BOTS");
  EXPECT_EQ(refusal(bot, "SubscribePush", subscription()).reason, "NOT_FOR_BOTS");
  EXPECT_EQ(api_.integrations.key_uses(), 0);
}

}  // namespace
}  // namespace parley::test
