// Tests the replay of missed events, with a real WatchHub and state but no cluster. It checks which events a
// resumed watch receives, and the cost when thousands of watches resume at once. A scan is one pass over the
// state's messages that serves many resumed watches. An individual replay serves only one watch.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/threads/bounded_queue.h"
#include "node/watch/event_ring.h"
#include "node/watch/replay_plan.h"
#include "node/watch/watch_hub.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"
#include "tests/node/support/watch_collector.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using chat::testing::StatementTracer;
using chat::testing::User;
using parley::testing::wait_until;

base::Position at(std::uint64_t position) { return base::Position(position); }

TEST(ReplayPlan, SharesScanUnlessIndividualReplaysAreCheaper) {
  const base::Position floor = at(100'000);
  const std::vector<base::Position> near = {at(99'000)};
  EXPECT_EQ(first_in_shared_scan(near, floor, 2'000), 0U) << "one recent watch";
  const std::vector<base::Position> far = {at(10'000)};
  EXPECT_EQ(first_in_shared_scan(far, floor, 2'000), 1U)
      << "one watch that is far behind is replayed separately";
  const std::vector<base::Position> many(45, at(10'000));
  EXPECT_EQ(first_in_shared_scan(many, floor, 2'000), 0U) << "enough watches are far behind to share a scan";
  const std::vector<base::Position> one_far = {at(10), at(97'000), at(98'000)};
  EXPECT_EQ(first_in_shared_scan(one_far, floor, 2'000), 1U)
      << "one watch is replayed separately, and the others share a scan";
  const std::vector<base::Position> reached = {at(100'000)};
  EXPECT_EQ(first_in_shared_scan(reached, floor, 0), 0U);
}

// Runs the hub's reads one at a time on a separate thread, like a node's reader thread. No read runs until
// the test calls start(), so the test can first register all its watches, however slow the machine is.
class StateReader final : public WatchHub::Ports {
 public:
  explicit StateReader(chat::testing::ChatHarness& harness)
      : reader_(std::move(*chat::Reader::open_for_test(harness.options(), harness.limits()))),
        thread_([this] { run(); }) {}
  ~StateReader() override { stop(); }
  StateReader(const StateReader&) = delete;
  StateReader& operator=(const StateReader&) = delete;

  void read_applied(ReadCallback done) override { EXPECT_TRUE(queue_.try_push(std::move(done))); }
  [[nodiscard]] AsOf as_of() const override { return {}; }
  [[nodiscard]] bool is_writable() const override { return true; }
  void start() {
    has_started_ = true;
    has_started_.notify_all();
  }
  // Runs the queued reads, and then joins the thread.
  void stop() {
    start();
    queue_.close();
    if (thread_.joinable()) {
      thread_.join();
    }
  }
  [[nodiscard]] std::size_t reads() const { return reads_.load(); }

 private:
  void run() {
    has_started_.wait(false);
    while (true) {
      auto batch = queue_.pop_some(1);
      if (batch.empty()) {
        return;
      }
      ++reads_;
      EXPECT_TRUE(reader_->begin().has_value());
      batch.front()(reader_.get(), AsOf{.position = reader_->applied(), .age_ms = {}, .cluster_id = {}});
      reader_->end();
    }
  }

  std::unique_ptr<chat::Reader> reader_;
  base::BoundedQueue<ReadCallback, base::Consumers::multiple> queue_{"reads", 16'384};
  std::atomic<std::size_t> reads_{0};
  std::atomic<bool> has_started_{false};
  std::jthread thread_;
};

class WatchResume : public ::testing::Test {
 protected:
  static constexpr std::size_t kUsers = 100;
  static constexpr std::size_t kMessages = 3'000;

  void SetUp() override {
    for (std::size_t i = 0; i < kUsers; ++i) {
      users_.push_back(harness_.create_account("user" + std::to_string(i)));
    }
    start_ = harness_.position();
    harness_.events.clear();
    for (std::size_t i = 0; i < kMessages; ++i) {
      static_cast<void>(harness_.send(users_[i % kUsers], users_[(i * 7 + 1) % kUsers], std::to_string(i)));
    }
    ASSERT_TRUE(harness_.machine().commit().has_value());
    for (const chat::SharedEvent& event : harness_.events) {
      for (const chat::AccountId account : event->audience) {
        ++expected_[account];
      }
    }
    reads_ = std::make_unique<StateReader>(harness_);
  }

  // Resumes `count` watches from before the first message. The event ring is empty, so all events come from
  // the state. Expects that each watch receives exactly the number of events addressed to its account.
  void resume(std::size_t count, WatchLimits limits) {
    limits.heartbeat_interval = std::chrono::minutes(10);
    WatchHub hub(*reads_, limits, harness_.position());
    std::vector<std::shared_ptr<WatchCollector>> sinks;
    std::vector<std::unique_ptr<Subscription>> watches;
    listener_.start();
    for (std::size_t i = 0; i < count; ++i) {
      const User& user = users_[i % kUsers];
      sinks.push_back(std::make_shared<WatchCollector>());
      watches.push_back(hub.watch(
          {.account = user.id, .session = user.session, .after = start_, .cluster_id = {}}, sinks.back()));
    }
    reads_->start();
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t expected = expected_[users_[i % kUsers].id];
      ASSERT_TRUE(wait_until([&] { return sinks[i]->count() >= expected; })) << i << " " << sinks[i]->count();
    }
    hub.stop();
    reads_->stop();
    listener_.stop();
    for (std::size_t i = 0; i < count; ++i) {
      ASSERT_EQ(sinks[i]->count(), expected_[users_[i % kUsers].id]);
      ASSERT_EQ(sinks[i]->resyncs(), 0);
    }
  }

  [[nodiscard]] std::ptrdiff_t statements_with(std::string_view text) const {
    return std::ranges::count_if(listener_.statements,
                                 [&](const std::string& sql) { return sql.contains(text); });
  }

  StatementTracer listener_;
  chat::testing::ChatHarness harness_;
  std::vector<User> users_;
  base::Position start_;
  std::map<chat::AccountId, std::size_t> expected_;
  std::unique_ptr<StateReader> reads_;
};

TEST_F(WatchResume, FiveThousandWatchesShareScans) {
  constexpr std::size_t kWatches = 5'000;
  resume(kWatches, {});
  // One scan reads kMessages / 500 = 6 pages. Watches that arrive during a scan share the next one, so there
  // are only a few scans. The test allows ten.
  const std::ptrdiff_t pages = statements_with("FROM message WHERE id >");
  EXPECT_GE(pages, 6);
  EXPECT_LE(pages, 6 * 10);
  // There are only two kinds of reads: one for each page of a scan, and one for each batch of session checks.
  EXPECT_LE(reads_->reads(), 500U);
  RecordProperty("pages", static_cast<int>(pages));
  RecordProperty("reads", static_cast<int>(reads_->reads()));
  RecordProperty("steps", std::to_string(listener_.steps));
}

TEST_F(WatchResume, IndividualReplaysDeliverAllEvents) {
  resume(30, {.replay_page_size = 7, .individual_replay_cost_rows = 0});
  EXPECT_EQ(statements_with("FROM message WHERE id >"), 0) << "no scan by id";
}

TEST_F(WatchResume, DeliversAllEventsWithSmallPagesAndCheapIndividualReplays) {
  resume(200, {.replay_page_size = 50, .individual_replay_cost_rows = kMessages / 100});
  EXPECT_GT(statements_with("FROM message WHERE id >"), 0);
}

class WatchReplay : public ::testing::Test {
 protected:
  static constexpr std::size_t kWholeRing = 100'000;

  chat::RoomId create_room(const std::string& name, bool hides_history) {
    const auto created =
        harness_.apply_as<chat::CreateRoom>(ann_, chat::NormalizedName{name, name}, "", true, hides_history);
    return chat::RoomId(created.position.value());
  }
  void change_member(chat::RoomId room, chat::MemberChange change, const User& user) {
    harness_.apply_as<chat::ChangeMembers>(ann_, room, change, std::vector{user.id});
  }
  // Adds an event that every watch receives, so that replay() can detect when the replay is complete.
  void finish() {
    harness_.apply_as<chat::SetProfile>(ann_, chat::NormalizedName{"end", "end"});
    ASSERT_TRUE(harness_.machine().commit().has_value());
  }
  // Returns what a watch from position 0 receives on a node that keeps the newest `ring_events` events in
  // memory. `individual_cost_rows` sets WatchLimits::individual_replay_cost_rows. Pass 0 to make the hub
  // prefer an individual replay to a scan.
  std::shared_ptr<WatchCollector> replay(const User& user, std::size_t ring_events,
                                         std::size_t individual_cost_rows = 2'000) {
    StateReader reads(harness_);
    WatchHub hub(reads, {.ring_events = ring_events, .individual_replay_cost_rows = individual_cost_rows},
                 {});
    hub.publish(harness_.position(), harness_.events);
    auto sink = std::make_shared<WatchCollector>();
    const auto watch = hub.watch({.account = user.id, .session = user.session, .after = at(0)}, sink);
    reads.start();
    EXPECT_TRUE(wait_until([&] { return sink->position() == harness_.position(); }));
    hub.stop();
    reads.stop();
    return sink;
  }
  static std::vector<std::uint64_t> positions(const std::shared_ptr<WatchCollector>& sink) {
    std::vector<std::uint64_t> values;
    for (const chat::SharedEvent& event : sink->events()) {
      values.push_back(event->position.value());
    }
    return values;
  }
  // Returns the texts of all events in `ring`, one per line: each message's body, its quote, the last reply
  // in its thread, and its file names.
  static std::string texts_in(const EventRing& ring) {
    std::string texts;
    for (const chat::SharedEvent& event : ring.events_after(ring.floor())) {
      const auto* const sent = std::get_if<chat::MessageSent>(&event->payload);
      const auto* const changed = std::get_if<chat::MessageChanged>(&event->payload);
      const chat::Message message = sent ? sent->message : changed ? changed->message : chat::Message();
      const chat::MessageDetails details = message.details ? *message.details : chat::MessageDetails();
      texts += message.body + '\n' + details.reply_to.text + '\n';
      texts += details.thread.value_or(chat::ThreadSummary()).last_reply.text + '\n';
      std::ranges::for_each(details.files,
                            [&](const chat::File& file) { texts += file.metadata.name + '\n'; });
    }
    return texts;
  }

  chat::testing::ChatHarness harness_;
  User ann_ = harness_.create_account("ann");
  User bob_ = harness_.create_account("bob");
};

TEST_F(WatchReplay, ARemovedMemberReceivesOnlyTheRemovalAndWhatFollowsTheNextJoin) {
  const chat::RoomId room = create_room("board", true);
  change_member(room, chat::MemberChange::add, bob_);
  const chat::MessageId secret = harness_.send_to_room(ann_, room, "secret").message.id;
  harness_.apply_as<chat::ChangeMessage>(ann_, secret, chat::MessageChange::edit, "more secret");
  harness_.apply_as<chat::ChangeMessage>(ann_, secret, chat::MessageChange::react, "x");
  harness_.apply_as<chat::UpdateRoom>(ann_, room, std::nullopt, "secret topic");
  change_member(room, chat::MemberChange::remove, bob_);
  const std::uint64_t removed = harness_.position().value();
  change_member(room, chat::MemberChange::add, bob_);
  harness_.send_to_room(ann_, room, "welcome back");
  harness_.apply_as<chat::ChangeMessage>(ann_, secret, chat::MessageChange::pin);
  finish();
  EXPECT_THAT(positions(replay(bob_, kWholeRing)),
              ::testing::ElementsAre(removed, removed + 1, removed + 2, harness_.position().value()));
  EXPECT_EQ(replay(ann_, kWholeRing)->bodies().size(), 2U);
}

TEST_F(WatchReplay, MemoryAndStateGiveTheSameEventsAfterRandomJoinsAndDepartures) {
  const std::vector<User> users = {ann_, bob_, harness_.create_account("eve"),
                                   harness_.create_account("zoe")};
  const std::vector<chat::RoomId> rooms = {create_room("all past", false), create_room("no past", true)};
  std::vector<chat::MessageId> messages = {harness_.send_to_room(ann_, rooms[0], "first").message.id};
  std::mt19937_64 random(1);
  for (int step = 0; step < 600; ++step) {
    const User& guest = users[1 + random() % 3];
    const chat::RoomId room = rooms[random() % rooms.size()];
    const std::string text = std::to_string(step);
    const std::uint64_t action = random() % 20;
    if (action < 3) {
      change_member(room, chat::MemberChange::add, guest);
    } else if (action == 3) {
      change_member(room, chat::MemberChange::remove, guest);
    } else if (action == 4) {
      harness_.apply_as<chat::JoinOrLeave>(guest, room, false);
    } else if (action == 5) {
      harness_.apply_as<chat::UpdateRoom>(ann_, room, std::nullopt, text);
    } else if (action == 6) {
      harness_.apply_as<chat::SetMemberState>(guest, room, chat::MessageId());
    } else if (action == 7) {
      harness_.send(ann_, guest, text);
    } else if (action < 14) {
      messages.push_back(harness_.send_to_room(ann_, room, text).message.id);
    } else {
      const auto change = static_cast<chat::MessageChange>(action - 13);
      const bool has_text = change == chat::MessageChange::edit || change == chat::MessageChange::react ||
                            change == chat::MessageChange::unreact;
      harness_.apply_as<chat::ChangeMessage>(ann_, messages[random() % messages.size()], change,
                                             has_text ? text : "");
    }
  }
  finish();
  for (const User& user : users) {
    const auto from_state = positions(replay(user, 0));
    EXPECT_GT(from_state.size(), 10U);
    EXPECT_EQ(positions(replay(user, 0, 0)), from_state) << user.name << ", replayed alone";
    EXPECT_EQ(positions(replay(user, kWholeRing)), from_state) << user.name << ", from memory";
    EXPECT_EQ(positions(replay(user, 150)), from_state) << user.name << ", from both";
  }
}

TEST_F(WatchReplay, ARetractionExaminesOnlyTheEventsThatContainItsText) {
  const chat::RoomId room = create_room("room", false);
  const chat::MessageId secret = harness_.send_to_room(ann_, room, "secret").message.id;
  harness_.apply_as<chat::ChangeMessage>(ann_, secret, chat::MessageChange::edit, "secret, edited");
  const chat::MessageId reply = harness_.send_to_room(ann_, room, "reply", secret).message.id;
  harness_.apply_as<chat::ChangeMessage>(ann_, reply, chat::MessageChange::pin);
  for (int i = 0; i < 1'000; ++i) {
    harness_.send_to_room(ann_, room, "small talk");
  }
  harness_.apply_as<chat::ChangeMessage>(ann_, secret, chat::MessageChange::retract);
  EventRing ring(kWholeRing, SIZE_MAX, {});
  ring.push(harness_.position(), harness_.events);
  EXPECT_EQ(ring.events_examined(), 4U);
  EXPECT_THAT(texts_in(ring), ::testing::AllOf(::testing::HasSubstr("reply"),
                                               ::testing::Not(::testing::HasSubstr("secret"))));
}

TEST_F(WatchReplay, ARetractionRemovesTheReplyFromThreadSummariesInMemory) {
  harness_.apply(chat::RaiseFormat{});
  const chat::RoomId room = create_room("room", false);
  const chat::MessageId first = harness_.send_to_room(ann_, room, "question").message.id;
  const chat::MessageId reply =
      harness_
          .apply_as<chat::SendMessage>(ann_, "", chat::AccountId(), "secret", room, chat::MessageId(),
                                       std::vector<chat::FileId>(), first)
          .message.id;
  harness_.apply_as<chat::ChangeMessage>(ann_, first, chat::MessageChange::pin);
  EventRing ring(kWholeRing, SIZE_MAX, {});
  ring.push(harness_.position(), std::exchange(harness_.events, {}));
  EXPECT_TRUE(texts_in(ring).contains("question\n\nsecret"));
  harness_.apply_as<chat::ChangeMessage>(ann_, reply, chat::MessageChange::retract);
  ring.push(harness_.position(), harness_.events);
  EXPECT_FALSE(texts_in(ring).contains("secret"));
}

TEST_F(WatchReplay, DeletingFileRemovesItsNameFromEventsInMemory) {
  harness_.apply(chat::RaiseFormat{});
  const chat::RoomId room = create_room("room", false);
  const chat::FileId file(
      harness_.apply_as<chat::CreateFile>(ann_, chat::FileMetadata{"layoffs.xlsx"}).position.value());
  for (const char* body : {"see this", ""}) {
    const auto sent = harness_.apply_as<chat::SendMessage>(ann_, "", chat::AccountId(), body, room,
                                                           chat::MessageId(), std::vector{file});
    harness_.apply_as<chat::ChangeMessage>(ann_, sent.message.id, chat::MessageChange::pin);
    harness_.send_to_room(ann_, room, "reply", sent.message.id);
  }
  EventRing ring(kWholeRing, SIZE_MAX, {});
  ring.push(harness_.position(), std::exchange(harness_.events, {}));
  EXPECT_TRUE(texts_in(ring).contains("layoffs"));
  harness_.apply_as<chat::DeleteFile>(ann_, file);
  harness_.sweep_all();
  ring.push(harness_.position(), harness_.events);
  EXPECT_FALSE(texts_in(ring).contains("layoffs"));
  EXPECT_TRUE(texts_in(ring).contains("see this"));
}

}  // namespace
}  // namespace parley::node::testing
