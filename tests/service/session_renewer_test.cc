// Tests SessionRenewer through the service. Reads, writes and open streams all extend a session, at most once
// a day, and no call waits for the renewal.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "chat/model/format_limits.h"
#include "tests/service/api.h"

namespace parley::test {
namespace {

constexpr std::int64_t kDay_ms = chat::kSessionRenewalInterval_ms;

service::ServiceOptions options_checking_every_use() {
  auto options = fast_service_options();
  options.session_check_interval = std::chrono::milliseconds(0);
  return options;
}

// Advances cluster time by applying a Tick command, as the leader does.
void advance_cluster_time(Api& api, std::int64_t ms) {
  api.node.advance_clock_ms(ms);
  api.node.write(chat::Tick{}, {}, [](const base::Result<chat::CommandResult>&) {});
}

bool is_authenticated(const Api& api, const User& user, bool stale = false) {
  v1::GetAccountRequest request;
  request.set_name(user.name);
  request.set_stale(stale);
  return api.call<v1::GetAccountResponse>(request, user.authorization()).has_value();
}

void use_for_three_months(Api& api, const std::function<void()>& use) {
  for (int day = 0; day < 90; day += 9) {
    use();
    advance_cluster_time(api, 9 * kDay_ms);
  }
}

TEST(SessionRenewal, ReadsKeepASessionAlive) {
  Api api(options_checking_every_use());
  const User alice = api.create_account("alice");
  const User bob = api.create_account("bob");
  use_for_three_months(api, [&] { EXPECT_TRUE(is_authenticated(api, alice)); });
  EXPECT_TRUE(is_authenticated(api, alice));
  EXPECT_FALSE(is_authenticated(api, bob)) << "a session that was unused for 30 days has expired";
}

TEST(SessionRenewal, WritesKeepASessionAlive) {
  Api api(options_checking_every_use());
  const User alice = api.create_account("alice");
  use_for_three_months(api, [&] { (void)api.send(alice, "alice", "a note"); });
  EXPECT_TRUE(is_authenticated(api, alice));
}

TEST(SessionRenewal, OpenStreamKeepsASessionAlive) {
  for (const char* method : {"Watch", "WatchStatus"}) {
    Api api(options_checking_every_use());
    const User alice = api.create_account("alice");
    const auto recorder = std::make_shared<StreamRecorder>();
    const auto handle = api.service->open(*service::find_method(Api::service_of_method(method), method), "",
                                          {.authorization = alice.authorization()}, recorder);
    ASSERT_TRUE(recorder->next_bytes());
    use_for_three_months(api, [&] { api.node.heartbeat(); });
    EXPECT_TRUE(is_authenticated(api, alice)) << method;
  }
}

TEST(SessionRenewal, ProposesOneRenewalADay) {
  Api api(options_checking_every_use());
  const User alice = api.create_account("alice");
  const auto writes_of_a_day = [&] {
    const auto before = api.node.writes();
    for (int i = 0; i < 50; ++i) {
      EXPECT_TRUE(is_authenticated(api, alice));
    }
    return api.node.writes() - before;
  };
  EXPECT_EQ(writes_of_a_day(), 0U) << "the session was opened today";
  for (int day = 0; day < 3; ++day) {
    advance_cluster_time(api, kDay_ms);
    EXPECT_EQ(writes_of_a_day(), 1U);
  }
}

TEST(SessionRenewal, CallsDoNotWaitAndShareOneRenewal) {
  Api api;
  const User alice = api.create_account("alice");
  advance_cluster_time(api, kDay_ms);
  api.node.hold_requests(true);
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(is_authenticated(api, alice, true));
  }
  EXPECT_EQ(api.node.held_count(), 1U);
  api.node.hold_requests(false);
}

// Right after an upgrade from a release that does not renew sessions, all sessions older than a day are due
// for renewal. A watch renews its session when it sends a heartbeat. Every watch sends one in each
// heartbeat interval, so many renewals are requested within a short time. The renewer must spread those
// renewals out without dropping any.
TEST(SessionRenewal, LimitsConcurrentRenewalsButEventuallyRenewsAll) {
  Api api;
  std::vector<User> users;
  for (int i = 0; i < 40; ++i) {
    users.push_back(api.create_account("user" + std::to_string(i)));
  }
  advance_cluster_time(api, kDay_ms);
  const auto before = api.node.writes();
  const auto use_all = [&] {
    for (const User& user : users) {
      EXPECT_TRUE(is_authenticated(api, user, true));
    }
  };
  api.node.hold_requests(true);
  use_all();
  EXPECT_GT(api.node.held_count(), 0U);
  EXPECT_LE(api.node.held_count(), users.size() / 2);
  api.node.hold_requests(false);
  use_all();
  EXPECT_EQ(api.node.writes() - before, users.size());
}

TEST(SessionRenewal, RequiresAWritableFreshStateAndSupportByAllMembers) {
  Api api(options_checking_every_use());
  const User alice = api.create_account("alice");
  advance_cluster_time(api, kDay_ms);
  const auto writes_of_a_use = [&](const std::function<void(node::NodeStatus&)>& adjust) {
    const auto before = api.node.writes();
    api.node.adjust_status(adjust);
    EXPECT_TRUE(is_authenticated(api, alice));
    return api.node.writes() - before;
  };
  const auto has_unseen_member = [](node::NodeStatus& status) { status.newest_common_command = 0; };
  const auto has_older_member = [](node::NodeStatus& status) {
    status.newest_common_command = 0;
    status.newest_common_command_of_seen = 0;
  };
  EXPECT_EQ(writes_of_a_use([](auto& status) { status.writable = false; }), 0U);
  EXPECT_EQ(writes_of_a_use([](auto& status) { status.as_of.age_ms = 3'600'000; }), 0U)
      << "an outdated state may lack a renewal that another node has already made";
  EXPECT_EQ(writes_of_a_use([](auto& status) { status.as_of.age_ms.reset(); }), 0U);
  EXPECT_EQ(writes_of_a_use(has_older_member), 0U);
  EXPECT_EQ(writes_of_a_use(has_unseen_member), 0U)
      << "a member that has not reported yet may run an older release";
  EXPECT_EQ(writes_of_a_use({}), 1U);
  advance_cluster_time(api, kDay_ms);
  EXPECT_EQ(writes_of_a_use(has_older_member), 0U) << "one member was downgraded";
  EXPECT_EQ(writes_of_a_use(has_unseen_member), 1U)
      << "all members supported renewal when this session was last renewed";
  const User bob = api.create_account("bob");
  advance_cluster_time(api, kDay_ms);
  api.node.adjust_status(has_unseen_member);
  const auto before = api.node.writes();
  EXPECT_TRUE(is_authenticated(api, bob));
  EXPECT_EQ(api.node.writes() - before, 1U) << "the same holds for every other session";
}

}  // namespace
}  // namespace parley::test
