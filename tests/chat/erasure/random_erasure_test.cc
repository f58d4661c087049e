// Mixes random chatting with erasures, room deletions and retention, and then compares all tables with what
// must and must not remain. PARLEY_SEED and PARLEY_RUNS select the runs.
#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <sstream>

#include "tests/chat/chat_harness.h"
#include "tests/support/test_environment.h"

namespace parley::chat {
namespace {

using parley::testing::number_from_environment;

// Each of these clauses selects rows that must not exist once all Sweeps have finished.
constexpr const char* kInconsistentRows[] = {
    "detail WHERE message NOT IN (SELECT id FROM message)",
    "earlier_text WHERE message NOT IN (SELECT id FROM message)",
    "reaction WHERE message NOT IN (SELECT id FROM message)",
    "reaction WHERE account IN (SELECT id FROM erased WHERE with_messages)",
    "caption WHERE message NOT IN (SELECT id FROM message)",
    "saved WHERE message NOT IN (SELECT id FROM message)",
    "file_use WHERE holder NOT IN (SELECT id FROM message)",
    "mention WHERE message NOT IN (SELECT message FROM detail WHERE NOT retracted)",
    "thread_mention WHERE message NOT IN (SELECT message FROM detail WHERE NOT retracted)",
    "activity WHERE message NOT IN (SELECT id FROM message)",
    "activity_count c WHERE (total, unread) != (SELECT count(*), total(unread) FROM activity WHERE account = "
    "c.account)",
    "follower WHERE thread NOT IN (SELECT id FROM message)",
    "follower f WHERE unread AND NOT EXISTS (SELECT 1 FROM thread_reply WHERE thread = f.thread AND message "
    "> read_up_to AND sender != account)",
    "thread WHERE id NOT IN (SELECT id FROM message)",
    "thread t JOIN message USING (id) WHERE lane = 16 AND (replies, last_reply) != (SELECT count(*), "
    "ifnull(max(message), 0) FROM thread_reply WHERE thread = t.id)",
    "thread_reply WHERE message NOT IN (SELECT id FROM message)",
    "thread_reply JOIN message ON id = message WHERE lane IN (16, 32) AND thread NOT IN (SELECT id FROM "
    "message)",
    "thread_reply r JOIN message ON id = r.message WHERE lane IN (16, 32) AND NOT starts_run AND r.sender != "
    "(SELECT sender FROM thread_reply WHERE thread = r.thread AND message < r.message ORDER BY message DESC)",
    "seat WHERE room IN (SELECT id FROM erased) OR account IN (SELECT id FROM erased)",
    "erasure_cursor",
};

class RandomErasure {
 public:
  explicit RandomErasure(std::uint64_t seed) : random_(seed) {
    harness_.apply(RaiseFormat{});
    std::vector<AccountId> ids;
    for (int number = 0; number < 24; ++number) {
      users_.push_back(harness_.create_account("person" + std::to_string(number) + "x"));
      ids.push_back(users_.back().id);
    }
    for (const char* name : {"a", "b", "c"}) {
      rooms_.emplace_back(
          harness_.apply_as<CreateRoom>(admin(), NormalizedName{name, name}).position.value());
      harness_.apply_as<ChangeMembers>(admin(), rooms_.back(), MemberChange::add, ids);
    }
    rooms_.push_back(harness_.apply_as<OpenGroup>(admin(), std::vector{ids[1], ids[2], ids[3]}).room);
    harness_.apply_as<SetRetention>(admin(), Origin{}, rooms_.front(), 0U);
    harness_.apply_as<SetRetention>(admin(), Origin{}, RoomId(), 1U);
  }

  void run() {
    for (int round = 0; round < 6 && !::testing::Test::HasFailure(); ++round) {
      for (int step = 0; step < 100; ++step) {
        sent_.empty() || one_in(2) ? send() : change();
      }
      check_unread_counts();
      erase_something();
      advance(10 * kHour_ms);
      while (harness_.machine().has_sweep_work() && !::testing::Test::HasFailure()) {
        checked_sweep();
        if (one_in(3)) {
          one_in(2) ? send() : change();
        }
      }
      advance(base::kUnusedFileLifetime_ms);
      harness_.sweep_all();
      check_unread_counts();
      check_tables();
    }
    check_replica_with_cold_caches();
  }

 private:
  static constexpr std::int64_t kHour_ms = 3'600'000;
  static constexpr std::size_t kBudget = 24;
  static constexpr std::size_t kActiveUsers = 7;

  struct Sent {
    Message message;  // Its text is unique, and is also part of its edits and of its file's name.
    std::size_t author = 0;
    bool is_retracted = false;
  };

  const testing::User& admin() const { return users_.front(); }
  std::size_t below(std::size_t bound) { return random_() % bound; }
  bool one_in(std::size_t count) { return below(count) == 0; }
  void advance(std::int64_t ms) {
    harness_.timestamp().cluster_time_ms += ms;
    harness_.timestamp().wall_unix_ms += ms;
    harness_.apply(Tick{});
  }
  Mentions mentions() { return {{users_[below(kActiveUsers)].name}, one_in(3)}; }
  MessageId earlier_message_in(RoomId room) {
    for (int attempt = 0; attempt < 10 && !sent_.empty(); ++attempt) {
      const Message& message = sent_[below(sent_.size())].message;
      if (room.is_none() ? !message.recipient.is_none() : message.conversation == room) {
        return message.id;
      }
    }
    return {};
  }

  void send() {
    const std::size_t author = below(kActiveUsers);
    SendMessage command{.request = harness_.new_request_key(),
                        .principal = users_[author].principal(),
                        .body = "text" + std::to_string(harness_.position().value()) + "x"};
    if (one_in(4)) {
      command.recipient = users_[below(3)].name;
    } else {
      command.room = rooms_[below(rooms_.size())];
      command.mentions = one_in(2) ? mentions() : Mentions();
    }
    command.reply_to = one_in(3) ? earlier_message_in(command.room) : MessageId();
    command.thread = one_in(2) ? earlier_message_in(command.room) : MessageId();
    command.also_to_room = !command.thread.is_none() && one_in(3);
    if (one_in(8)) {
      command.files.emplace_back(
          harness_.apply_as<CreateFile>(users_[author], FileMetadata{command.body}).position.value());
    }
    if (const CommandResult result = harness_.apply(command); result.verdict == Verdict::done) {
      sent_.push_back({result.message, author});
    }
  }

  void change() {
    if (sent_.empty()) {
      return;
    }
    Sent& sent = sent_[below(sent_.size())];
    const MessageId id = sent.message.id;
    const testing::User& user = users_[below(kActiveUsers)];
    switch (below(8)) {
      case 0: {
        const std::string body = sent.message.body + std::to_string(below(9));
        harness_.apply_as<ChangeMessage>(users_[sent.author], id, MessageChange::edit, body, mentions());
        break;
      }
      case 1:
        sent.is_retracted |=
            harness_.apply_as<ChangeMessage>(user, id, MessageChange::retract).verdict == Verdict::done;
        break;
      case 2:
        harness_.apply_as<ChangeMessage>(user, id, MessageChange::react, "x");
        break;
      case 3:
        harness_.apply_as<ChangeMessage>(user, id, MessageChange::pin);
        break;
      case 4:
        harness_.apply_as<SaveMessage>(user, id);
        break;
      case 5:
        harness_.apply_as<FollowThread>(user, id, one_in(3));
        break;
      case 6:
        harness_.apply_as<MarkThreadRead>(user, id, id);
        harness_.mark_read(user, {id});
        break;
      default:
        harness_.apply_as<JoinOrLeave>(user, sent.message.conversation, !one_in(3));
    }
  }

  void erase_something() {
    if (one_in(4)) {
      const RoomId room = rooms_[below(rooms_.size())];
      harness_.apply(DeleteRoom{harness_.new_request_key(), {}, {}, room});
      deleted_rooms_.insert(room);
    } else if (const testing::User& user = users_[1 + below(kActiveUsers - 1)]; !erased_.contains(user.id)) {
      if (one_in(3)) {
        harness_.delete_account(user);
      }
      erased_[user.id] = !one_in(3);
      harness_.apply_as<EraseAccount>(admin(), Origin{}, AccountRef{user.name, user.id}, erased_[user.id]);
    }
  }

  std::multiset<std::string> rows() {
    std::multiset<std::string> found;
    std::istringstream lines(harness_.dump_state({"result", "event"}));
    for (std::string line; std::getline(lines, line);) {
      found.insert(line);
    }
    return found;
  }

  // Dumping the state is slow, so only some Sweeps are measured. The row budget is approximate, because a
  // Sweep finishes the step that it has begun and gives deferred changes a minimum share. A measured Sweep
  // may therefore change or delete up to 1.5 times the budget.
  void checked_sweep() {
    const auto before = one_in(12) ? rows() : std::multiset<std::string>();
    harness_.apply(Sweep{});
    ASSERT_LT(harness_.position().value(), 20'000U) << "the Sweeps do not finish";
    if (!before.empty()) {
      std::vector<std::string> changed;
      std::ranges::set_difference(before, rows(), std::back_inserter(changed));
      EXPECT_LE(changed.size(), kBudget + kBudget / 2);
      check_unread_counts();
    }
  }

  void check_unread_counts() {
    const AccountId account = users_.back().id;
    Reader& reader = harness_.read();
    const auto views = reader.rooms(account, true, {}).value();
    for (const RoomView& view : views.items) {
      const auto unread =
          reader.messages(account, {.conversation = view.id, .unread_only = true, .page = {500}});
      EXPECT_EQ(view.unread_count, unread.value().items.size());
    }
  }

  bool must_remain(const Sent& sent) {
    const Message& message = sent.message;
    const bool has_expired = message.conversation != rooms_.front() &&
                             harness_.timestamp().wall_unix_ms - message.sent_at_unix_ms > 24 * kHour_ms;
    return !sent.is_retracted && !has_expired && !deleted_rooms_.contains(message.conversation) &&
           !erased_.contains(message.recipient) &&
           !(erased_.contains(message.sender) && erased_.at(message.sender));
  }

  void check_tables() {
    const std::string text = harness_.dump_state();
    for (const Sent& sent : sent_) {
      EXPECT_EQ(text.contains(sent.message.body), must_remain(sent)) << "message " << sent.message.id.value();
    }
    for (const testing::User& user : users_) {
      EXPECT_NE(text.contains(user.name), erased_.contains(user.id)) << user.name;
    }
    SQLite::Database db(harness_.path());
    for (const char* clause : kInconsistentRows) {
      EXPECT_EQ(db.execAndGet(std::string("SELECT count(*) FROM ") + clause).getInt(), 0) << clause;
    }
    EXPECT_TRUE(harness_.read().events_between({}, harness_.position(), 1'000));
  }

  void check_replica_with_cold_caches() {
    testing::ChatHarness replica(harness_.limits());
    for (std::size_t index = 1; index < harness_.log().size(); ++index) {
      replica.timestamp() = harness_.log()[index].timestamp;
      replica.apply(decode_command(harness_.log()[index].command).value());
      if (one_in(200)) {
        ASSERT_TRUE(replica.machine().commit());
        replica.crash_and_reopen();
      }
    }
    EXPECT_TRUE(replica.dump_state() == harness_.dump_state());
    EXPECT_EQ(harness_.machine().rehash_some(1'000'000), RehashStatus::agrees);
  }

  std::mt19937_64 random_;
  testing::ChatHarness harness_{{.max_rows_per_command = kBudget,
                                 .max_activity_items = 8,
                                 .unread_items_kept_per_room = 3,
                                 .item_budget_per_second = 30}};
  std::vector<testing::User> users_;
  std::vector<RoomId> rooms_;
  std::vector<Sent> sent_;
  std::map<AccountId, bool> erased_;  // For each erased account, whether its messages are erased too.
  std::set<RoomId> deleted_rooms_;
};

TEST(ErasureModel, ErasesExactlyTheSelectedContentInBoundedSweeps) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  for (std::uint64_t seed = first; seed < first + number_from_environment("PARLEY_RUNS", 4) && !HasFailure();
       ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomErasure(seed).run();
  }
}

}  // namespace
}  // namespace parley::chat
