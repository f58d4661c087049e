// Tests push subscriptions, and that a subscription ends with its session however the session ends.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "base/limits.h"
#include "tests/chat/integrations/integration_fixture.h"

namespace parley::chat::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class PushSubscriptions : public IntegrationFixture {
 protected:
  PushSubscriptions() : IntegrationFixture({.max_subscriptions = 3}) {}

  static PushTarget target_at(const std::string& path) {
    return {.endpoint = "https://push.example.org/" + path,
            .public_key = std::string("\x04\0\xff", 3),
            .auth_secret = std::string("\0\x80", 2),
            .server_key = "server-key",
            .app_url = "https://chat.example.org/",
            .time_zone = "Europe/Berlin"};
  }
  Position subscribe(const User& user, const PushTarget& target) {
    const CommandResult result = run_as<SubscribePush>(user, target);
    EXPECT_EQ(result.verdict, Verdict::done);
    return result.position;
  }
  std::vector<PushSubscription> subscriptions_of(const User& user) {
    const std::vector<PushDevice> devices = harness_.read().push_devices(user.id).value();
    std::vector<PushSubscription> found;
    for (const PushDevice& device : devices) {
      found.push_back(device.subscription);
    }
    return found;
  }
  // Subscribes Bob's session, and expects that `end_session` deletes the subscription.
  void expect_subscription_ends(const auto& end_session) {
    const Position subscribed = subscribe(bob_, target_at("bob"));
    end_session();
    EXPECT_FALSE(has_rows("subscription"));
    EXPECT_GT(harness_.read().scan({}).value().receivers_version, subscribed);
  }
};

TEST_F(PushSubscriptions, AnUpdateKeepsTheIdAndARepeatKeepsTheVersion) {
  PushTarget target = target_at("bob");
  const Position created = subscribe(bob_, target);
  const SubscriptionId id(created.value());
  subscribe(bob_, target);
  EXPECT_THAT(subscriptions_of(bob_),
              ElementsAre(PushSubscription{id, created, bob_.id, bob_.session, target}));
  target.hides_text = true;
  const Position updated = subscribe(bob_, target);
  EXPECT_THAT(subscriptions_of(bob_),
              ElementsAre(PushSubscription{id, updated, bob_.id, bob_.session, target}));
  EXPECT_THAT(subscriptions_of(cat_), IsEmpty());
}

TEST_F(PushSubscriptions, EachSessionHasItsOwnSubscription) {
  User phone = bob_;
  phone.session = harness_.new_session();
  run(LogIn{harness_.new_request_key(), bob_.id, bob_.version, phone.session,
            Origin{.device = "Safari on iOS"}});
  subscribe(bob_, target_at("laptop"));
  subscribe(phone, target_at("phone"));
  EXPECT_EQ(harness_.read().push_devices(bob_.id).value().at(1).device, "Safari on iOS");
  for (int again = 0; again < 2; ++again) {
    expect_done<UnsubscribePush>(bob_);
  }
  EXPECT_THAT(subscriptions_of(bob_),
              ElementsAre(::testing::Field(&PushSubscription::session, phone.session)));
}

TEST_F(PushSubscriptions, ABrowserReceivesOnlyThePushesOfItsLatestSession) {
  subscribe(bob_, target_at("shared"));
  subscribe(cat_, target_at("shared"));
  EXPECT_THAT(subscriptions_of(bob_), IsEmpty());
  subscribe(dan_, target_at("dan"));
  subscribe(dan_, target_at("shared"));
  EXPECT_THAT(subscriptions_of(cat_), IsEmpty());
  EXPECT_EQ(subscriptions_of(dan_).size(), 1U);
}

TEST_F(PushSubscriptions, AFullTableRefusesOnlyAdditionalSubscriptions) {
  for (const User& user : {ann_, bob_, cat_}) {
    subscribe(user, target_at(user.name));
  }
  EXPECT_EQ(run_as<SubscribePush>(dan_, target_at("dan")).verdict, Verdict::too_many_subscriptions);
  subscribe(bob_, target_at("new"));
  subscribe(dan_, target_at("cat"));
}

TEST_F(PushSubscriptions, TurningPushOffKeepsSubscriptionsButRefusesNewOnes) {
  subscribe(bob_, target_at("bob"));
  const Position disabled = administer<SetPushEnabled>(false);
  administer<SetPushEnabled>(false);  // Changes nothing.
  expect_audited(disabled, AuditAction::disabled_push, {});
  EXPECT_FALSE(harness_.read().integration_settings().value().is_push_enabled);
  EXPECT_EQ(run_as<SubscribePush>(cat_, target_at("cat")).verdict, Verdict::push_disabled);
  EXPECT_EQ(subscriptions_of(bob_).size(), 1U);
  expect_audited(administer<SetPushEnabled>(true), AuditAction::enabled_push, {});
  subscribe(cat_, target_at("cat"));
}

TEST_F(PushSubscriptions, EndReceiverDeletesASubscriptionOnlyAtTheGivenVersion) {
  const Position created = subscribe(bob_, target_at("old"));
  const Position updated = subscribe(bob_, target_at("new"));
  const SubscriptionId id(created.value());
  run(EndReceiver{harness_.new_request_key(), id, created});
  EXPECT_TRUE(has_rows("subscription"));
  for (int again = 0; again < 2; ++again) {
    EXPECT_EQ(run(EndReceiver{harness_.new_request_key(), id, updated}).verdict, Verdict::done);
    EXPECT_FALSE(has_rows("subscription"));
  }
}

TEST_F(PushSubscriptions, ARenewedSessionKeepsItsSubscription) {
  subscribe(bob_, target_at("bob"));
  advance_time(base::kSessionLifetime_ms - 1);
  harness_.apply(RenewSession{bob_.principal()});
  advance_time(1);
  harness_.apply(Tick{});
  harness_.sweep_all();
  EXPECT_EQ(subscriptions_of(bob_).size(), 1U);
}

TEST_F(PushSubscriptions, EndWithALogout) {
  expect_subscription_ends([this] { expect_done<LogOut>(bob_); });
}

TEST_F(PushSubscriptions, EndWhenAnotherSessionChangesThePassword) {
  expect_subscription_ends([this] {
    harness_.log_in(bob_);
    expect_done<ChangePassword>(bob_, bob_.version, "new hash");
  });
}

TEST_F(PushSubscriptions, EndWithAPasswordReset) {
  expect_subscription_ends([this] {
    as_operator<MakeLink>(hash_link_code("code"), AccountRef{"bob"});
    run(ResetPassword{harness_.new_request_key(), {}, hash_link_code("code"), "new hash"});
  });
}

TEST_F(PushSubscriptions, EndWhenAnAdminEndsTheSession) {
  expect_subscription_ends(
      [this] { administer<EndSessions>(AccountRef{"bob"}, session_id_of(bob_.session)); });
}

TEST_F(PushSubscriptions, EndWhenTheAccountIsDisabled) {
  expect_subscription_ends([this] { administer<SetStanding>(AccountRef{"bob"}, Standing::disabled); });
}

TEST_F(PushSubscriptions, EndWhenTheAccountIsDeleted) {
  expect_subscription_ends([this] { harness_.delete_account(bob_); });
}

TEST_F(PushSubscriptions, EndWhenNewerLoginsExceedTheSessionLimit) {
  expect_subscription_ends([this] {
    for (std::size_t count = 0; count < base::kMaxSessionsPerAccount; ++count) {
      harness_.log_in(bob_);
    }
  });
}

TEST_F(PushSubscriptions, EndWhenTheSessionExpires) {
  expect_subscription_ends([this] {
    advance_time(base::kSessionLifetime_ms);
    harness_.apply(Tick{});
    EXPECT_THAT(subscriptions_of(bob_), IsEmpty()) << "even before a Sweep has deleted the row";
    harness_.sweep_all();
  });
}

}  // namespace
}  // namespace parley::chat::testing
