// Mixes random commands for bots, hooks and push into a random workload, with failing commits. Checks the
// invariants that span several tables, and that a second node reaches the same state from the same log.
#include <gmock/gmock.h>
#include <sqlite3.h>

#include <SQLiteCpp/Database.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"
#include "tests/chat/random_workload.h"

namespace parley::chat::testing {
namespace {

class RandomIntegrations {
 public:
  RandomIntegrations(ChatHarness& harness, std::uint64_t seed)
      : harness_(harness), workload_(harness, seed) {}

  void step() {
    if (workload_.users().size() < 2 || pick(2) == 0) {
      workload_.step();
      return;
    }
    const User person = workload_.users()[pick(workload_.users().size())];
    if (bots_.empty() || pick(25) == 0) {
      create_bot();
    } else if (pick(4) == 0) {
      change_subscriptions(person);
    } else if (pick(3) == 0) {
      manage_bot(random_room(person));
    } else {
      use_bot(person);
    }
  }
  [[nodiscard]] std::uint64_t pick(std::uint64_t below) { return workload_.pick(below); }
  [[nodiscard]] int posted_count() const { return posted_count_; }

 private:
  template <class Kind>
  CommandResult as_operator(auto... fields) {
    return harness_.apply(Kind{harness_.new_request_key(), std::nullopt, Origin{}, std::move(fields)...});
  }
  RoomId random_room(const User& person) {
    const std::vector<RoomView> rooms = harness_.read().rooms(person.id, false, {}).value().items;
    return rooms.empty() ? RoomId(1) : rooms[pick(rooms.size())].id;
  }

  void create_bot() {
    const std::string name = std::to_string(pick(3)) + "-bot";
    const CommandResult created = as_operator<CreateBot>(name, "", pick(2) == 0);
    if (created.verdict == Verdict::done) {
      bots_.push_back({.id = AccountId(created.position.value()), .session = harness_.new_session()});
      as_operator<SetBotToken>(bots_.back().id, TokenId(), bots_.back().session);
    }
  }

  void change_subscriptions(const User& person) {
    if (pick(5) == 0) {
      harness_.apply_as<UnsubscribePush>(person);
    } else {
      harness_.apply_as<SubscribePush>(person, PushTarget{.endpoint = std::to_string(pick(6))});
    }
  }

  void manage_bot(RoomId room) {
    const auto bot = bots_.begin() + static_cast<std::ptrdiff_t>(pick(bots_.size()));
    const std::uint64_t choice = pick(20);
    if (choice == 0) {
      as_operator<DeleteBot>(bot->id);
      bots_.erase(bot);
    } else if (choice == 1) {
      as_operator<SetRateLimits>(RateLimit{60, static_cast<std::uint32_t>(1 + pick(5))});
    } else {
      as_operator<SetBotRoom>(bot->id, room, choice == 2);
      as_operator<CreateHook>(HookKind::incoming, bot->id, room);
    }
  }

  void use_bot(const User& person) {
    const std::vector<HookView> hooks = harness_.read().hooks({}).value();
    if (hooks.empty() || pick(3) == 0) {
      const RoomId room = random_room(person);
      harness_.send_to_room(bots_[pick(bots_.size())], room, "@all");
    } else if (const HookId hook = hooks[pick(hooks.size())].hook.id; pick(10) == 0) {
      as_operator<DeleteHook>(hook);
    } else if (harness_.apply(PostHookMessage{harness_.new_request_key(), hook, {}, pick(4), "alert"})
                   .verdict == Verdict::done) {
      ++posted_count_;
    }
  }

  ChatHarness& harness_;
  RandomWorkload workload_;
  std::vector<User> bots_;
  int posted_count_ = 0;
};

// Each query counts the rows that violate one invariant.
void expect_consistent_integrations(const std::string& path) {
  SQLite::Database db(path, SQLite::OPEN_READONLY);
  for (const char* violations : {
           "SELECT count(*) FROM subscription WHERE (session, account) NOT IN (SELECT hash, account FROM "
           "session)",
           "SELECT count(*) FROM subscription WHERE version > (SELECT value FROM setting WHERE id = 10)",
           "SELECT count(*) FROM seat WHERE owner AND account IN (SELECT account FROM bot)",
           "SELECT count(*) FROM seat JOIN room_group USING (room) WHERE account IN (SELECT account FROM "
           "bot)",
           "SELECT count(*) FROM bot_token WHERE bot NOT IN (SELECT id FROM account WHERE alive)",
           "SELECT count(*) FROM hook WHERE bot NOT IN (SELECT id FROM account WHERE alive)",
           "SELECT count(*) FROM send_budget WHERE credit < 0 OR subject NOT IN "
           "(SELECT id FROM account WHERE alive UNION SELECT id FROM hook)",
       }) {
    EXPECT_EQ(db.execAndGet(violations).getInt(), 0) << violations;
  }
}

TEST(IntegrationsUnderRandomCommands, KeepTheirInvariantsAndReplayToTheSameState) {
  constexpr const char* kVfsName = "parley-fault-integrations";
  int posted_count = 0;
  for (const std::uint64_t seed : {1U, 2U}) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    FaultVfs vfs(kVfsName);
    ChatHarness harness({}, kVfsName);
    harness.apply(RaiseFormat{StateFormat::v7_integrations});
    RandomIntegrations commands(harness, seed);
    for (int step = 1; step <= 800; ++step) {
      commands.step();
      if (commands.pick(20) == 0) {
        // Make a commit fail. The state machine then rolls back the uncommitted commands, and must also clear
        // its caches of settings and bots, which may hold the effects of those commands.
        harness.apply(Tick{});
        vfs.fail_writes_after(0, SQLITE_IOERR_WRITE);
        ASSERT_FALSE(harness.machine().commit().has_value());
        vfs.heal();
        harness.replay();
      }
      if (step % 100 == 0) {
        ASSERT_TRUE(harness.machine().commit());
        expect_consistent_integrations(harness.path());
      }
    }
    posted_count += commands.posted_count();
    EXPECT_EQ(harness.machine().rehash_some(1'000'000), RehashStatus::agrees);
    ChatHarness twin;
    for (std::size_t position = 2; position <= harness.log().size(); ++position) {
      const Entry& entry = harness.log()[position - 1];
      ASSERT_TRUE(twin.machine().apply(Position(position), entry.timestamp, entry.command));
    }
    EXPECT_EQ(twin.machine().hash(), harness.machine().hash());
  }
  EXPECT_GT(posted_count, 10) << "the workload must reach the hooks";
}

}  // namespace
}  // namespace parley::chat::testing
