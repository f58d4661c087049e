// Tests the dispatcher's rules one at a time. simulation_test.cc tests them together, under random faults.
#include "delivery/dispatcher.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/delivery/model_chat.h"

namespace parley::delivery {
namespace {

using base::Position;
using ::testing::ElementsAre;

class DispatcherTest : public ::testing::Test {
 public:
  static constexpr chat::AccountId kAnn{1};
  static constexpr chat::AccountId kBot{2};
  static constexpr std::int64_t kDay_ms = 86'400'000;

  // Replaces the dispatcher, as a change of leader does.
  void start(const Limits& limits, Positions saved = {}) {
    dispatcher = Dispatcher(std::move(saved), 1, limits);
  }
  chat::ReceiverId add_phone() { return model.add_receiver(chat::ReceiverKind::push, kAnn); }
  chat::ReceiverId add_hook(chat::AccountId bot = kBot) {
    return model.add_receiver(chat::ReceiverKind::hook, bot);
  }
  // Adds `count` push subscriptions for Ann at the push service `origin`. If `origin` is empty, each
  // subscription gets an origin of its own.
  void add_phones(int count, const std::string& origin) {
    for (int i = 0; i < count; ++i) {
      model.add_receiver(chat::ReceiverKind::push, kAnn, origin);
    }
  }
  Position send(chat::AccountId to, std::uint64_t conversation = 1) {
    return model.send({.conversation = chat::ConversationId(conversation),
                       .accounts = {to},
                       .sent_at_unix_ms = now.unix_ms});
  }
  void wait(std::int64_t duration_ms) {
    now.steady_ms += duration_ms;
    now.unix_ms += duration_ms;
  }

  void run_scan(const chat::ScanRequest& request) {
    dispatcher.on_scan(model.scan(request), [this](chat::AccountId) { return is_online; }, now);
  }
  // Runs a live scan and any catch-up scan, and returns the attempts that are due then.
  std::vector<Attempt> run_round() {
    run_scan(dispatcher.live_scan());
    if (const auto request = dispatcher.catch_up_scan()) {
      run_scan(*request);
    }
    return dispatcher.take_due(now, std::numeric_limits<std::size_t>::max());
  }
  // Runs a round that must start exactly one attempt, and ends that attempt with `outcome`. Returns the
  // attempt's first notice.
  chat::Notice complete(Outcome outcome, std::int64_t retry_after_ms = 0) {
    const std::vector<Attempt> attempts = run_round();
    if (attempts.size() != 1) {
      ADD_FAILURE() << attempts.size() << " attempts are due";
      return {};
    }
    dispatcher.on_outcome(attempts.front().id, outcome, retry_after_ms, now);
    return attempts.front().notices.front();
  }
  void end_all(const std::vector<Attempt>& attempts, Outcome outcome) {
    for (const Attempt& attempt : attempts) {
      dispatcher.on_outcome(attempt.id, outcome, 0, now);
    }
  }
  // Like complete(), but first advances the clock by the longest backoff.
  chat::Notice complete_later(Outcome outcome) {
    wait(Limits().max_backoff_ms);
    return complete(outcome);
  }
  Positions save() {
    wait(Limits().idle_save_interval_ms);
    return dispatcher.positions_to_save(now).value();
  }

  testing::ModelChat model;
  Dispatcher dispatcher{Positions(), 1};
  Now now{.steady_ms = 1'000'000, .unix_ms = 1'800'000'000'000};
  bool is_online = false;
};

TEST_F(DispatcherTest, FirstPushLeavesAtOnceAndLaterOnesAreCombined) {
  add_phone();
  const Position first = send(kAnn);
  EXPECT_EQ(complete(Outcome::delivered).last, first);
  Position last;
  for (int second = 0; second < 10; ++second) {
    last = send(kAnn);
    EXPECT_TRUE(run_round().empty());
    wait(1'000);
  }
  const chat::Notice notice = complete(Outcome::delivered);
  EXPECT_EQ(notice.count, 10U);
  EXPECT_EQ(notice.last, last);

  const Position elsewhere = send(kAnn, 2);
  EXPECT_EQ(complete(Outcome::skipped).last, elsewhere) << "another conversation does not wait";
  const Position after_skip = send(kAnn, 2);
  EXPECT_EQ(complete(Outcome::delivered).last, after_skip) << "a skipped push starts no burst wait";
}

TEST_F(DispatcherTest, PushToAnOnlineAccountWaitsUntilTheMessageCouldHaveBeenRead) {
  add_phone();
  is_online = true;
  wait(300);
  send(kAnn);
  EXPECT_TRUE(run_round().empty());
  const std::int64_t due_ms = now.steady_ms + 5'700;
  EXPECT_EQ(dispatcher.next_due_steady_ms(), due_ms);

  wait(3'000);
  start({});
  EXPECT_TRUE(run_round().empty());
  EXPECT_EQ(dispatcher.next_due_steady_ms(), due_ms) << "a new leader does not begin the wait again";
  send(kAnn);
  wait(2'700);
  EXPECT_EQ(complete(Outcome::delivered).count, 1U) << "the second message has its own wait";
}

TEST_F(DispatcherTest, NewSubscriptionGetsNoEarlierMessages) {
  add_phone();
  send(kAnn);
  const chat::ReceiverId second_phone = add_phone();
  send(kAnn);
  const std::vector<Attempt> attempts = run_round();
  ASSERT_EQ(attempts.size(), 2U);
  for (const Attempt& attempt : attempts) {
    EXPECT_EQ(attempt.notices.front().count, attempt.receiver.id == second_phone ? 1U : 2U);
  }
}

TEST_F(DispatcherTest, BackoffDoublesUpToFiveMinutes) {
  start({.idle_save_interval_ms = kDay_ms});
  add_hook();
  send(kBot);
  for (std::int64_t expected_ms = 1'000; expected_ms < 2'000'000; expected_ms *= 2) {
    complete(Outcome::failed);
    const std::int64_t wait_ms = dispatcher.next_due_steady_ms().value() - now.steady_ms;
    const std::int64_t longest_ms = std::min<std::int64_t>(expected_ms, 300'000);
    EXPECT_LE(wait_ms, longest_ms);
    EXPECT_GE(wait_ms, longest_ms * 4 / 5);
    wait(wait_ms - 1);
    EXPECT_TRUE(run_round().empty());
    wait(1);
  }
  complete(Outcome::delivered);
  send(kBot);
  complete(Outcome::failed);
  wait(1'000);
  complete(Outcome::delivered);
}

TEST_F(DispatcherTest, RetryAfterIsObeyedForUpToAnHourOrUntilTheReceiverChanges) {
  const chat::ReceiverId hook = add_hook();
  send(kBot);
  complete(Outcome::failed, kDay_ms);
  wait(3'599'999);
  EXPECT_TRUE(run_round().empty());
  wait(1);
  complete(Outcome::failed, 60'000);
  EXPECT_THAT(dispatcher.stats(now).failing_hooks, ElementsAre(hook));
  EXPECT_EQ(dispatcher.stats(now).oldest_queued_ms, 3'600'000);

  model.change_receiver(hook);
  const Attempt at_old_url = run_round().at(0);
  model.change_receiver(hook);
  EXPECT_TRUE(run_round().empty()) << "the attempt is still in flight";
  dispatcher.on_outcome(at_old_url.id, Outcome::failed, 60'000, now);
  complete(Outcome::delivered);
  EXPECT_EQ(dispatcher.stats(now).hooks.failing, 0U);
}

TEST_F(DispatcherTest, PositionsAreSavedSoonAfterAReceiverChanges) {
  const chat::ReceiverId hook = add_hook();
  send(kAnn);
  EXPECT_TRUE(run_round().empty());
  save();
  send(kAnn);
  EXPECT_TRUE(run_round().empty());
  wait(Limits().save_interval_ms);
  ASSERT_FALSE(dispatcher.positions_to_save(now));
  model.change_receiver(hook);
  EXPECT_TRUE(run_round().empty());
  EXPECT_TRUE(dispatcher.positions_to_save(now));
}

TEST_F(DispatcherTest, FailingReceiversUseOnlyHalfOfTheAttempts) {
  start({.max_in_flight = 4, .idle_save_interval_ms = kDay_ms});
  for (int i = 0; i < 4; ++i) {
    add_hook();
  }
  const chat::ReceiverId phone = add_phone();
  send(kBot);
  for (const Attempt& attempt : run_round()) {
    dispatcher.on_outcome(attempt.id, Outcome::failed, 0, now);
  }
  wait(1'000);
  EXPECT_EQ(run_round().size(), 2U);
  EXPECT_GT(dispatcher.next_due_steady_ms(), now.steady_ms) << "the caller must not spin";
  send(kAnn);
  EXPECT_EQ(run_round().at(0).receiver.id, phone);
}

TEST_F(DispatcherTest, FourHangingPushServicesLeaveAttemptsForAnotherOrigin) {
  for (const char* origin : {"a", "b", "c", "d"}) {
    add_phones(5'000, origin);
  }
  const chat::ReceiverId hook = add_hook();
  send(kAnn);
  EXPECT_EQ(run_round().size(), 1'536U + 3 * 32);
  EXPECT_GT(dispatcher.next_due_steady_ms(), now.steady_ms) << "the caller must not spin";
  send(kBot);
  EXPECT_EQ(run_round().at(0).receiver.id, hook);
}

TEST_F(DispatcherTest, HangingReceiversAtManyOriginsLeaveAttemptsForResponsiveOnes) {
  const chat::ReceiverId hook = add_hook();
  send(kBot);
  complete(Outcome::delivered);
  add_phones(3'000, "");
  send(kAnn);
  EXPECT_EQ(run_round().size(), 1'792U);
  send(kBot);
  EXPECT_EQ(run_round().at(0).receiver.id, hook);
}

TEST_F(DispatcherTest, FewRetriesGoToAHangingOriginAndItsOtherReceiversDoNotWaitForThem) {
  add_phones(1'000, "a");
  const chat::ReceiverId hook = model.add_receiver(chat::ReceiverKind::hook, kBot, "a");
  send(kAnn);
  const std::vector<Attempt> first_attempts = run_round();
  EXPECT_EQ(first_attempts.size(), 1'000U);
  wait(15'000);
  end_all(first_attempts, Outcome::failed);
  wait(1'000);
  std::vector<Attempt> retries = run_round();
  EXPECT_EQ(retries.size(), 32U);

  send(kBot);
  complete(Outcome::failed);
  wait(1'000);
  const std::vector<Attempt> hooks_retry = run_round();
  EXPECT_EQ(hooks_retry.at(0).receiver.id, hook);
  end_all(hooks_retry, Outcome::delivered);

  // The server at origin "a" responds again, so all queued pushes are delivered.
  while (!retries.empty()) {
    end_all(retries, Outcome::delivered);
    retries = run_round();
  }
  EXPECT_EQ(dispatcher.stats(now).push.queued, 0U);
}

TEST_F(DispatcherTest, RemovedReceiverKeepsItsPlaceInFlightUntilItsAttemptEnds) {
  start({.max_in_flight = 1});
  const chat::ReceiverId hook = add_hook();
  add_phone();
  send(kBot);
  const Attempt attempt = run_round().at(0);
  model.remove_receiver(hook);
  send(kAnn);
  EXPECT_TRUE(run_round().empty());
  dispatcher.on_outcome(attempt.id, Outcome::failed, 0, now);
  dispatcher.on_outcome(attempt.id, Outcome::failed, 0, now);
  complete(Outcome::delivered);
  EXPECT_EQ(dispatcher.stats(now).hooks.receivers, 0U);
}

TEST_F(DispatcherTest, RefusedCallIsSetAsideAndSurvivesAFailover) {
  const chat::ReceiverId hook = add_hook();
  const Position refused = send(kBot);
  const std::int64_t sent_at_unix_ms = now.unix_ms;
  const Position next = send(kBot);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(complete_later(Outcome::message_refused).last, refused);
  }
  EXPECT_EQ(complete(Outcome::delivered).last, next);
  EXPECT_THAT(dispatcher.stats(now).failing_hooks, ElementsAre(hook));
  const Positions saved = save();
  EXPECT_EQ(saved, (Positions{.shared = next,
                              .set_aside = {{hook, chat::MessageId(refused.value()), sent_at_unix_ms}}}));

  start({}, saved);
  EXPECT_EQ(complete(Outcome::delivered).newest.front().value(), refused.value());
  EXPECT_EQ(save(), Positions{.shared = next});
}

TEST_F(DispatcherTest, RefusedCallStaysAtTheFrontIfNoMoreCanBeSetAside) {
  start({.max_set_aside = 0});
  add_hook();
  const Position refused = send(kBot);
  send(kBot);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(complete_later(Outcome::message_refused).last, refused);
  }
}

TEST_F(DispatcherTest, FullQueueLosesNothingAndKeepsTheOrder) {
  start({.hook_queue = 4});
  add_hook();
  std::vector<Position> sent;
  for (int i = 0; i < 20; ++i) {
    sent.push_back(send(kBot));
  }
  for (const Position position : sent) {
    EXPECT_EQ(complete(Outcome::delivered).last, position);
    EXPECT_LT(dispatcher.stats(now).hooks.queued, 4U);
  }
  EXPECT_TRUE(run_round().empty());
}

TEST_F(DispatcherTest, FullQueueRepeatsNoPush) {
  start({.push_queue = 1, .burst_wait_ms = 0});
  add_phone();
  send(kAnn, 1);
  const Position between = send(kAnn, 2);
  const Position last = send(kAnn, 1);
  EXPECT_EQ(complete(Outcome::delivered).last, last);
  EXPECT_EQ(complete(Outcome::delivered).last, between);
  EXPECT_TRUE(run_round().empty());
}

TEST_F(DispatcherTest, MessagesAreDroppedAndCountedAfterADay) {
  start({.hook_queue = 2}, {.expired = 100});
  add_hook();
  for (int i = 0; i < 5; ++i) {
    send(kBot);
  }
  complete(Outcome::failed);
  wait(kDay_ms - 1);
  complete(Outcome::failed);
  const Position young = send(kBot);
  EXPECT_EQ(dispatcher.stats(now).hooks.expired, 0U);
  wait(1);
  const std::int64_t dropped_at_unix_ms = now.unix_ms;
  EXPECT_TRUE(run_round().empty());
  EXPECT_EQ(dispatcher.stats(now).hooks.expired, 2U);
  EXPECT_TRUE(run_round().empty());
  EXPECT_EQ(dispatcher.stats(now).hooks.expired, 5U) << "the catch-up scan found three more";
  EXPECT_EQ(complete_later(Outcome::delivered).last, young);
  EXPECT_EQ(save(), (Positions{.shared = young, .expired = 105, .last_expired_unix_ms = dropped_at_unix_ms}));
}

TEST_F(DispatcherTest, SavedPositionsStopBeforeAnAttemptInFlight) {
  add_phone();
  const chat::ReceiverId hook = add_hook();
  const Position before = send(chat::AccountId(9));
  const Position in_flight = send(kBot);
  EXPECT_EQ(run_round().size(), 1U);
  const Positions saved = save();
  EXPECT_EQ(saved, (Positions{.shared = in_flight, .lagging = {{hook, before}}}));
  start({}, saved);
  EXPECT_EQ(complete(Outcome::delivered).last, in_flight);
}

TEST_F(DispatcherTest, SharedPositionIsLoweredIfTooManyReceiversLag) {
  start({.max_lagging = 1});
  const chat::ReceiverId farthest = add_hook(chat::AccountId(7));
  add_hook(chat::AccountId(8));
  const Position before = model.applied();
  const Position first = send(chat::AccountId(7));
  send(chat::AccountId(8));
  EXPECT_EQ(run_round().size(), 2U);
  EXPECT_EQ(save(), (Positions{.shared = first, .lagging = {{farthest, before}}}));
}

TEST_F(DispatcherTest, LaggingSubscriptionsDoNotMakeAHookRepeatItsCalls) {
  const Limits limits{.max_lagging = 2};
  start(limits);
  const chat::ReceiverId hook = add_hook();
  for (int i = 0; i < 3; ++i) {
    add_phone();
  }
  const Position before = model.applied();
  send(kAnn);
  EXPECT_EQ(run_round().size(), 3U);  // These pushes stay in flight.
  const Position call = send(kBot);
  complete(Outcome::delivered);
  const Positions saved = save();
  EXPECT_EQ(saved, (Positions{.shared = before, .lagging = {{hook, call}}}));

  // The next leader saves the delivery positions before it has scanned as far as the hook's position.
  start(limits, saved);
  chat::ScanRequest short_scan = dispatcher.live_scan();
  short_scan.limits.max_messages = 1;
  run_scan(short_scan);
  EXPECT_EQ(save(), saved);
  const std::vector<Attempt> attempts = run_round();
  EXPECT_EQ(attempts.size(), 3U);
  for (const Attempt& attempt : attempts) {
    EXPECT_EQ(attempt.receiver.kind, chat::ReceiverKind::push);
  }
}

TEST_F(DispatcherTest, SavesAreBatchedAndStopInAnIdleChat) {
  const auto is_save_due_after = [&](std::int64_t duration_ms) {
    wait(duration_ms);
    return dispatcher.positions_to_save(now).has_value();
  };
  EXPECT_FALSE(is_save_due_after(kDay_ms));
  add_hook();
  send(kBot);
  complete(Outcome::delivered);
  EXPECT_FALSE(is_save_due_after(999));
  EXPECT_TRUE(is_save_due_after(1));
  dispatcher.on_save_failed();
  EXPECT_FALSE(is_save_due_after(999));
  EXPECT_TRUE(is_save_due_after(1));

  send(kAnn);  // Ann has no push subscription, so there is nothing to deliver.
  EXPECT_TRUE(run_round().empty());
  EXPECT_FALSE(is_save_due_after(29'999));
  EXPECT_TRUE(is_save_due_after(1));

  model.append_other_entry();
  EXPECT_TRUE(run_round().empty());
  EXPECT_FALSE(dispatcher.next_due_steady_ms().has_value());
}

TEST_F(DispatcherTest, CatchUpAlternatesBetweenTheNearestAndTheFarthestReceivers) {
  const std::vector<chat::ReceiverId> hooks = {add_hook(), add_hook(), add_hook(), add_hook()};
  while (model.applied() < Position(1'000)) {
    model.append_other_entry();
  }
  start({.catch_up_span = 100}, {.shared = Position(1'000),
                                 .lagging = {{hooks[0], Position(10)},
                                             {hooks[1], Position(500)},
                                             {hooks[2], Position(950)},
                                             {hooks[3], Position(990)}}});
  run_scan(dispatcher.live_scan());
  for (const std::uint64_t after : {950U, 10U, 950U}) {
    const chat::ScanRequest request = dispatcher.catch_up_scan().value();
    EXPECT_EQ(request.after, Position(after));
    EXPECT_EQ(request.until, Position(1'000));
  }
  run_scan(dispatcher.catch_up_scan().value());
  EXPECT_FALSE(dispatcher.catch_up_scan().has_value())
      << "the scan for the farthest receiver served them all";
}

TEST_F(DispatcherTest, ScanOfAnOutdatedStateIsIgnored) {
  const chat::ScanResult outdated = model.scan(dispatcher.live_scan());
  add_hook();
  send(kBot);
  complete(Outcome::failed);
  dispatcher.on_scan(outdated, [](chat::AccountId) { return false; }, now);
  EXPECT_EQ(dispatcher.stats(now).hooks.queued, 1U);
}

}  // namespace
}  // namespace parley::delivery
