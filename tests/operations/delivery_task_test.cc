// Tests the delivery task and the sending of a test push. The tests use an in-memory cluster, a scripted chat
// and a virtual clock.
#include "operations/integrations/delivery_task.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <tuple>

#include "health/task_diagnosis.h"
#include "operations/cluster/restore_guard.h"
#include "operations/integrations.h"
#include "parley/v1/api.pb.h"
#include "tests/operations/scripted_chat.h"
#include "webhooks/outgoing.h"

namespace parley::operations {
namespace {

// One node's delivery task and the objects that the task depends on.
struct DeliveringNode {
  DeliveringNode(ClusterAccess& cluster, ChatAccess& chat_access, outbound::ConcurrentSender& sender)
      : keys(cluster, {}, *web_push::Contact::parse("ann@example.org")),
        history(cluster),
        context{cluster, chat_access, keys, sender, history, monitor, [this] { ++wake_count; }},
        task(context, {}) {}

  int wake_count = 0;
  KeyStore keys;
  DeliveryHistory history;
  DeliveryMonitor monitor{history};
  DeliveryContext context;
  DeliveryTask task;
};

class DeliveryTaskTest : public ::testing::Test {
 public:
  // Runs both nodes' tasks for a virtual duration.
  void run(std::chrono::milliseconds duration = std::chrono::milliseconds(600)) {
    for (std::int64_t elapsed_ms = 0; elapsed_ms < duration.count(); elapsed_ms += 200) {
      script.time.steady_ms += 200;
      script.time.unix_ms += 200;
      std::ignore = first.task.run_once({});
      std::ignore = second.task.run_once({});
    }
  }
  void subscribe() { script.add_subscription(first.keys.get(node::ReadMode::stale).value()->push_key()); }

  FakeCluster fake{3};
  ScriptedChat script{fake};
  RecordingSender network;
  DeliveringNode first{fake.node(1), script, network};
  DeliveringNode second{fake.node(2), script, network};
};

TEST_F(DeliveryTaskTest, TheNextLeaderRepeatsOnlyTheUnfinishedCallAndWithTheSameId) {
  script.add_hook();
  script.send("one");
  script.send("two");
  run();
  ASSERT_EQ(network.sent.size(), 1U);
  network.respond({.status = 200});
  run(std::chrono::seconds(2));
  ASSERT_EQ(network.sent.size(), 2U);
  EXPECT_EQ(first.monitor.metrics().webhook.queued, 1U);

  fake.set_leader(2);
  run();
  ASSERT_EQ(network.sent.size(), 3U);
  EXPECT_TRUE(network.sent[1].stop.stop_requested());
  EXPECT_THAT(network.sent[2].request.body, ::testing::HasSubstr("\"two\""));
  EXPECT_EQ(network.sent[2].header("webhook-id"), network.sent[1].header("webhook-id"));
  EXPECT_NE(network.sent[2].header("webhook-id"), network.sent[0].header("webhook-id"));
  EXPECT_EQ(first.monitor.metrics().webhook.queued, 0U);
  EXPECT_EQ(first.monitor.metrics().webhook.delivered, 1U);
}

TEST_F(DeliveryTaskTest, ARetriedCallIsSignedWithKeysThatWereReplacedMeanwhile) {
  script.add_hook();
  const chat::MessageId message = script.send("one");
  run();
  ASSERT_EQ(network.sent.size(), 1U);
  network.respond({.status = 500});
  // Without its record, the cluster has no keys, and the next use creates new ones.
  fake.put(std::string(kSecretRecordPrefix) + "integrations", "");
  const KeysPtr new_keys = second.keys.get(node::ReadMode::linearizable).value();
  run(std::chrono::seconds(30));
  ASSERT_EQ(network.sent.size(), 2U);
  const RecordingSender::Sent& retry = network.sent[1];
  const std::array secrets{new_keys->signing_secret(script.hook.secret)};
  const webhooks::CallId id{.cluster = fake.node(1).status().cluster_id,
                            .hook = script.hook.id.value(),
                            .position = base::Position(message.value())};
  const RecordingSender::Sent expected{
      .request = webhooks::make_request({.id = id, .url = script.hook.url, .json_body = retry.request.body},
                                        secrets, std::stoll(retry.header("webhook-timestamp")))};
  ASSERT_EQ(retry.header("webhook-id"), expected.header("webhook-id"));
  EXPECT_EQ(retry.header("webhook-signature"), expected.header("webhook-signature"));
}

TEST_F(DeliveryTaskTest, PositionsAreSavedDespiteDamagedRecordsAndFailedWritesAndNotWhileIdle) {
  script.add_hook();
  fake.put(std::string(kDeliveryPositionsRecord), "damaged");
  script.send("one");
  run();
  ASSERT_EQ(network.sent.size(), 1U);
  // Simulate a former leader's late write, which changes the record's version.
  fake.put(std::string(kDeliveryPositionsRecord), "");
  fake.fail_next_writes(WriteFault::unknown_lost);
  network.respond({.status = 204});
  run(std::chrono::seconds(5));
  const std::size_t writes = fake.writes().size();
  run(std::chrono::seconds(70));
  EXPECT_EQ(fake.writes().size(), writes);
  fake.set_leader(2);
  run();
  EXPECT_EQ(network.sent.size(), 1U);
}

TEST_F(DeliveryTaskTest, ARehearsalNeitherSendsNorSaves) {
  script.add_hook();
  script.send("one");
  fake.restore();
  run(std::chrono::seconds(40));
  EXPECT_TRUE(network.sent.empty());
  EXPECT_TRUE(fake.writes().empty());
  ASSERT_TRUE(RestoreGuard(fake.node(1)).confirm());
  run();
  EXPECT_EQ(network.sent.size(), 1U);
}

TEST_F(DeliveryTaskTest, ACallIsRepeatedUntilItsReplyHasAFinalVerdict) {
  const outbound::Response reply{.status = 200, .body = R"({"text": "<!here> done, <@ann>"})"};
  script.add_hook();
  const chat::MessageId question = script.send("deploy");
  run();
  network.respond(reply);
  run(std::chrono::seconds(3));
  ASSERT_EQ(script.replies.size(), 1U);
  const chat::PostHookMessage& command = script.replies[0].command;
  EXPECT_EQ(command.answers, question);
  EXPECT_THAT(command.mentions.value().names, ::testing::ElementsAre("ann"));
  EXPECT_EQ(command.mentions.value().online.size(), 1U);
  EXPECT_EQ(first.monitor.metrics().webhook.queued, 1U);

  script.replies[0].done(std::unexpected(base::outcome_unknown(base::NodeProblem::no_leader, "No leader.")));
  run(std::chrono::seconds(2));
  ASSERT_EQ(network.sent.size(), 2U);
  network.respond(reply);
  run();
  ASSERT_EQ(script.replies.size(), 2U);
  EXPECT_EQ(script.replies[1].command.key, command.key);
  script.replies[1].done(chat::CommandResult{.verdict = chat::Verdict::room_archived});
  run(std::chrono::seconds(5));
  EXPECT_EQ(network.sent.size(), 2U);
  const v1::Delivery newest = first.history.collect(script.hook.id).deliveries(0);
  EXPECT_TRUE(newest.succeeded());
  EXPECT_THAT(newest.problem(), ::testing::HasSubstr("reply was not posted"));
}

TEST_F(DeliveryTaskTest, AFailingHookIsReportedAndWaitsAsLongAsItAsksAndEndsWithStatus410) {
  script.add_hook();
  script.send("one");
  run();
  network.respond({.status = 503, .headers = {{"retry-after", "20"}}, .body = "internal details"});
  run(std::chrono::seconds(19));
  EXPECT_EQ(network.sent.size(), 1U);
  const health::DeliveryState state = first.monitor.state();
  ASSERT_EQ(state.failing_hooks.size(), 1U);
  EXPECT_EQ(state.failing_hooks[0].problem, "the receiver responded with HTTP status 503");
  run(std::chrono::seconds(10));
  ASSERT_EQ(network.sent.size(), 2U);
  network.respond({.status = 410});
  run();
  ASSERT_EQ(script.ended.size(), 1U);
  EXPECT_EQ(script.ended[0].version, script.hook.version);
}

TEST_F(DeliveryTaskTest, AHangingReceiverCausesNoRoundsBetweenThePolls) {
  script.add_hook();
  script.send("one");
  run();
  ASSERT_EQ(network.sent.size(), 1U);
  network.sent[0].done(std::unexpected(outbound::Failure{outbound::FailureKind::timed_out, "no response"}));
  EXPECT_EQ(first.wake_count, 0);
  for (int step = 0; step < 100 && network.sent.size() == 1; ++step) {
    script.time.steady_ms += 50;
    EXPECT_EQ(first.task.run_once({}), std::chrono::milliseconds(200));
  }
  ASSERT_EQ(network.sent.size(), 2U);
  network.respond({.status = 200});
  EXPECT_EQ(first.wake_count, 1);
}

TEST_F(DeliveryTaskTest, ABusyChatIsScannedLessOftenWhileNothingIsDue) {
  const auto count_scans_in_six_polls = [this] {
    script.scan_count = 0;
    for (int poll = 0; poll < 6; ++poll) {
      for (int i = 0; i < 20; ++i) {
        script.send("one");
      }
      run(std::chrono::milliseconds(200));
    }
    return script.scan_count;
  };
  script.add_hook();
  script.is_nothing_due = true;
  EXPECT_EQ(count_scans_in_six_polls(), 2);
  script.is_nothing_due = false;
  EXPECT_EQ(count_scans_in_six_polls(), 6);
}

TEST_F(DeliveryTaskTest, WhatIsUndeliveredAfterADayIsDroppedAndCounted) {
  script.add_hook();
  script.send("one");
  script.is_state_unreadable = true;
  run();
  EXPECT_EQ(first.monitor.metrics().webhook.failed, 1U);
  script.time.unix_ms += delivery::Limits().lifetime_ms;
  script.is_state_unreadable = false;
  run(std::chrono::seconds(5));
  EXPECT_TRUE(network.sent.empty());
  EXPECT_EQ(first.monitor.metrics().webhook.expired, 1U);
  fake.set_leader(2);
  run();
  EXPECT_EQ(second.monitor.state().expired, 1U);
}

TEST_F(DeliveryTaskTest, APushThatIsTooLargeIsShortenedOnceAndKeepsItsRemainingLifetime) {
  subscribe();
  script.send(std::string(2'000, 'x'));
  script.time.unix_ms += 3'600'000;
  run();
  ASSERT_EQ(network.sent.size(), 1U);
  EXPECT_EQ(network.sent[0].header("TTL"), "82799");
  EXPECT_GT(network.sent[0].request.body.size(), 2'000U);
  network.respond({.status = 413});
  run();
  ASSERT_EQ(network.sent.size(), 2U);
  EXPECT_LE(network.sent[1].request.body.size(), 1'024U);
  network.respond({.status = 413});
  run();
  EXPECT_EQ(network.sent.size(), 2U);
  EXPECT_EQ(first.monitor.metrics().push.failed, 1U);
  EXPECT_TRUE(script.ended.empty());
}

TEST_F(DeliveryTaskTest, ARejectedPushIsRetriedUnlessItHasBeenReadMeanwhile) {
  subscribe();
  script.send("one");
  run();
  network.respond({.status = 403});
  run(std::chrono::seconds(2));
  ASSERT_EQ(network.sent.size(), 2U);
  network.respond({.status = 403});
  script.is_everything_read = true;
  run(std::chrono::seconds(10));
  EXPECT_EQ(network.sent.size(), 2U);
  EXPECT_EQ(first.monitor.metrics().push.skipped, 1U);
  EXPECT_TRUE(script.ended.empty());
}

TEST_F(DeliveryTaskTest, ASubscriptionEndsWithStatus404OrWithAnotherKey) {
  subscribe();
  script.send("one");
  run();
  network.respond({.status = 404});
  run();
  EXPECT_EQ(script.ended.size(), 1U);
  script.subscription.target.server_key = "another";
  run(std::chrono::seconds(1));
  EXPECT_EQ(script.ended.size(), 2U);
  EXPECT_EQ(network.sent.size(), 1U);
}

TEST_F(DeliveryTaskTest, TestPushesAreLimitedAndAreNotSentByARehearsal) {
  subscribe();
  std::vector<std::string> results;
  PushTestNotificationSender sender(second.context);
  const auto test_device = [&](std::uint64_t id) {
    script.subscription.id = chat::SubscriptionId(id);
    sender.send(script.subscription, std::chrono::steady_clock::now() + std::chrono::minutes(1),
                [&results](const auto& result) {
                  results.push_back(result ? std::to_string(result->http_status) : result.error().reason);
                });
  };
  test_device(1);
  network.respond({.status = 201});
  test_device(1);
  script.time.steady_ms += PushTestNotificationSender::kMinTestInterval_ms;
  for (std::uint64_t id = 1; id <= PushTestNotificationSender::kMaxRunningTests + 1; ++id) {
    test_device(id);
  }
  EXPECT_EQ(network.sent.size(), 1 + PushTestNotificationSender::kMaxRunningTests);
  network.respond({.status = 410});
  EXPECT_EQ(script.ended.size(), 1U);
  fake.restore();
  test_device(99);
  EXPECT_THAT(results,
              ::testing::ElementsAre("201", "RATE_LIMITED", "RATE_LIMITED", "410", "RESTORE_UNCONFIRMED"));
}

TEST_F(DeliveryTaskTest, AnEnteredUrlIsCheckedWithoutQuotingItsPath) {
  const Integrations integrations(fake.node(3), script, network,
                                  {.allowed_networks = {*base::IpNetwork::parse("127.0.0.1")}});
  EXPECT_TRUE(integrations.check_url("https://receiver.test/secret"));
  EXPECT_TRUE(integrations.check_url("https://127.0.0.1:8443/secret"));
  for (const char* url : {"http://receiver.test/secret", "https://127.0.0.2/secret", "https://[::1]/secret",
                          "https://ann:secret@receiver.test/", "secret"}) {
    const auto checked = integrations.check_url(url);
    ASSERT_FALSE(checked) << url;
    EXPECT_FALSE(checked.error().contains("secret")) << url;
  }
  EXPECT_TRUE(network.sent.empty());
}

TEST_F(DeliveryTaskTest, TheFindingsComeFromTheLeader) {
  Integrations leader(fake.node(1), script, network, {});
  Integrations follower(fake.node(3), script, network, {});
  EXPECT_EQ(follower.findings().findings_size(), 0);
  fake.put("secret/integrations", "\1sealed with another key");
  const v1::GetHealthResponse response = follower.findings();
  ASSERT_GT(response.findings_size(), 0);
  EXPECT_EQ(response.findings(0).severity(), v1::SEVERITY_ERROR);
  fake.set_older_release(1);
  EXPECT_EQ(follower.findings().findings_size(), 0);
}

TEST_F(DeliveryTaskTest, ALeaderThatDoesNotReportItsFindingsCausesAWarning) {
  Integrations follower(fake.node(3), script, network, {});
  fake.node(1).set_handler("delivery-findings", [](base::NodeId, const std::string&) {
    return base::Result<std::string>(
        std::unexpected(base::refused(base::Code::deadline_exceeded, "TIMEOUT", "too slow")));
  });
  const v1::GetHealthResponse response = follower.findings();
  ASSERT_EQ(response.findings_size(), 1);
  EXPECT_EQ(response.findings(0).severity(), v1::SEVERITY_WARNING);
  // The CLI would take a finding about push or webhooks as proof that the cluster can decrypt its keys.
  EXPECT_EQ(response.findings(0).subject(), "delivery");
  // `parley cluster doctor` would leave out this finding if its subject failed this check.
  EXPECT_TRUE(health::is_task_subject(response.findings(0).subject()));
}

}  // namespace
}  // namespace parley::operations
