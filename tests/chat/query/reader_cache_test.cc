// Tests the caches that a Reader keeps between read snapshots (docs/state-machine.md, "The caches of
// readers"). The expected results come from the harness's own Reader, which has no change journal and reads
// everything from SQLite.
#include <gmock/gmock.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "chat/model/change_journal.h"
#include "chat/query/message_page_writer.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/random_workload.h"
#include "tests/chat/statement_tracer.h"
#include "tests/support/test_environment.h"

namespace parley::chat {
namespace {

using parley::testing::number_from_environment;
using testing::ChatHarness;
using testing::RandomWorkload;
using testing::StatementTracer;
using testing::User;

// A MessagePageWriter that keeps whole messages, so that tests can compare all their fields. encode() appends
// the message to `encoded`, and returns its index there as the encoding.
class ListWriter : public MessagePageWriter {
 public:
  std::string encode(const Message& message, AccountId viewer) override {
    encoded.push_back(as_seen_by(message, viewer));
    return std::to_string(encoded.size() - 1);
  }
  void add(std::string_view index, std::string_view request_id) override {
    page.push_back(encoded.at(std::stoul(std::string(index))));
    page.back().request_id = request_id;
  }
  // Marks the viewer's own reactions, as the API does.
  static Message as_seen_by(Message message, AccountId viewer) {
    if (message.details) {
      MessageDetails details = *message.details;
      for (Reaction& reaction : details.reactions) {
        reaction.emoji += std::ranges::count(reaction.accounts, viewer) > 0 ? " (mine)" : "";
      }
      message.details = SharedDetails(std::move(details));
    }
    return message;
  }

  std::vector<Message> encoded;
  std::vector<Message> page;
};

class CachingReader {
 public:
  explicit CachingReader(ChatHarness& harness) : harness_(harness) {
    EXPECT_TRUE(harness.machine().commit());
    reader_ = Reader::open_for_test(harness.options(), harness.limits()).value();
  }
  Reader& begin() {
    EXPECT_TRUE(harness_.machine().commit());
    reader_->end();
    EXPECT_TRUE(reader_->begin());
    return *reader_;
  }
  base::Result<MessagePage> list(const User& user, const MessageQuery& query) {
    writer_.page.clear();
    auto page = reader_->write_messages(user.id, query, writer_);
    if (page) {
      page->items = writer_.page;
      listed_count += page->items.size();
    }
    return page;
  }
  // Expects that `reference` agrees on whether the user's session is valid, and on the list's first two
  // pages.
  void expect_same(Reader& reference, const User& user, MessageQuery query) {
    EXPECT_EQ(reader_->session(user.session).value().has_value(),
              reference.session(user.session).value().has_value());
    for (int pages = 0; pages < 2; ++pages) {
      auto expected = reference.messages(user.id, query);
      const auto actual = list(user, query);
      ASSERT_EQ(actual.has_value(), expected.has_value());
      if (!expected) {
        ASSERT_EQ(actual.error().reason, expected.error().reason);
        return;
      }
      for (Message& message : expected->items) {
        message = ListWriter::as_seen_by(message, user.id);
      }
      ASSERT_TRUE(actual->items == expected->items) << "at position " << reference.applied().value();
      ASSERT_EQ(actual->next_page_token, expected->next_page_token);
      if (expected->next_page_token.empty()) {
        return;
      }
      query.page.page_token = expected->next_page_token;
    }
  }
  [[nodiscard]] std::size_t encoded_count() const { return writer_.encoded.size(); }

  std::size_t listed_count = 0;

 private:
  ChatHarness& harness_;
  std::unique_ptr<Reader> reader_;
  ListWriter writer_;
};

// Runs RandomWorkload plus commands that change how messages are shown. Compares cached with uncached lists.
class CacheModel {
 public:
  explicit CacheModel(std::uint64_t seed) : workload_(harness_, seed) {}

  void step() {
    workload_.step();
    for (const SharedEvent& event : std::exchange(harness_.events, {})) {
      if (const auto* const sent = std::get_if<MessageSent>(&event->payload)) {
        messages_.push_back(sent->message);
      }
    }
    for (const User& user : workload_.users()) {
      if (std::ranges::count(users_, user.session, &User::session) == 0) {
        users_.push_back(user);
      }
    }
    if (messages_.empty()) {
      return;
    }
    change_message(recent_message());
    if (pick(200) == 0) {
      harness_.crash_and_reopen();
      harness_.replay();
    }
    // The second reader is used rarely, so it has to catch up with many commits at once.
    for (CachingReader* const reader : {&busy_reader_, &idle_reader_}) {
      if (pick(reader == &busy_reader_ ? 2 : 12) == 0) {
        compare(*reader);
      }
    }
  }
  [[nodiscard]] const CachingReader& busy_reader() const { return busy_reader_; }

 private:
  std::uint64_t pick(std::uint64_t below) { return workload_.pick(below); }
  const Message& recent_message() {
    return messages_[messages_.size() - 1 - pick(std::min<std::size_t>(messages_.size(), 12))];
  }
  // Picks the message's sender or recipient at random. If that account is not among the workload's users,
  // returns a random one of those users instead.
  User user_for(const Message& message) {
    const std::vector<User>& users = workload_.users();
    const auto found = std::ranges::find(users, pick(2) == 0 ? message.sender : message.recipient, &User::id);
    return found != users.end() ? *found : users[pick(users.size())];
  }

  void change_message(const Message& message) {
    const User user = user_for(message);
    const std::string text = "text " + std::to_string(harness_.position().value());
    SendMessage answer{.request = harness_.new_request_key(), .principal = user.principal(), .body = text};
    if (message.recipient.is_none()) {
      answer.room = message.conversation;
    } else {
      answer.recipient = user.id == message.sender ? message.recipient_name : message.sender_name;
    }
    const std::uint64_t choice = pick(16);
    if (choice < 6) {
      const auto change = static_cast<MessageChange>(1 + choice);
      const bool is_reaction = change == MessageChange::react || change == MessageChange::unreact;
      const std::string other_text = change == MessageChange::edit ? text : "";
      harness_.apply_as<ChangeMessage>(user, message.id, change, is_reaction ? "x" : other_text);
    } else if (choice < 8) {
      harness_.mark_read(user, {message.id});
    } else if (choice == 8) {
      harness_.delete_messages(user, {message.id});
    } else if (choice < 12) {
      (choice == 9 ? answer.thread : answer.reply_to) = message.id;
      harness_.apply(answer);
    } else if (choice == 12) {
      answer.files = {FileId(harness_.apply_as<CreateFile>(user, FileMetadata{"a"}).position.value())};
      harness_.apply(answer);
    } else if (choice == 13 && message.details && !message.details->files.empty()) {
      harness_.apply_as<DeleteFile>(user, message.details->files.front().id);
    }
  }

  void compare(CachingReader& reader) {
    Reader& reference = harness_.read();
    reader.begin();
    for (int i = 0; i < 6; ++i) {
      const Message& message = recent_message();
      // A random user from `users_` may have an ended session or a deleted account.
      const User user = pick(4) == 0 ? users_[pick(users_.size())] : user_for(message);
      MessageQuery query{.unread_only = pick(8) == 0,
                         .newest_first = pick(8) != 0,
                         .page = {.page_size = static_cast<std::int32_t>(1 + pick(12))},
                         .hide_thread_replies = pick(2) == 0,
                         .preview = pick(2) == 0};
      const std::uint64_t source = pick(8);
      if (source == 0) {
        query.thread = message.id;
      } else if (source == 1) {
        query.peer = message.sender_name;
      } else if (source != 2) {
        query.conversation = message.conversation;
      }
      reader.expect_same(reference, user, query);
    }
  }

  ChatHarness harness_;
  RandomWorkload workload_;
  std::vector<Message> messages_;
  std::vector<User> users_;
  CachingReader busy_reader_{harness_};
  CachingReader idle_reader_{harness_};
};

// PARLEY_SEED sets the first seed, and PARLEY_RUNS the number of seeds.
TEST(ReaderCache, CachedListsMatchSqliteAfterRandomCommands) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  for (std::uint64_t seed = first; seed < first + number_from_environment("PARLEY_RUNS", 6); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    CacheModel model(seed);
    for (int step = 0; step < 500; ++step) {
      model.step();
      ASSERT_FALSE(HasFailure());
    }
    EXPECT_LT(model.busy_reader().encoded_count(), model.busy_reader().listed_count * 4 / 5)
        << "the cache must serve enough of the messages for the comparison to test it";
  }
}

TEST(ReaderCache, LanesThatOutgrowTheCacheStayComplete) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  CachingReader reader(harness);
  std::vector<MessageId> sent;
  for (std::size_t i = 0; i < 200; ++i) {
    sent.push_back(harness.send(ada, bob));
    if (i >= 100) {  // Moves messages to the lane of read messages, in no particular order.
      harness.mark_read(bob, {sent[i * 37 % 100]});
    }
    reader.begin();
    reader.expect_same(harness.read(), bob,
                       {.peer = "ada", .newest_first = true, .page = {.page_size = 100}});
    ASSERT_FALSE(HasFailure());
  }
}

TEST(ReaderCache, ListReadsOnlyNewMessagesAndTheMembership) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const RoomId room(harness.apply_as<CreateRoom>(ada, NormalizedName{"a", "a"}).position.value());
  harness.apply_as<JoinOrLeave>(bob, room, true);
  for (int i = 0; i < 30; ++i) {
    harness.send(ada, bob);
    harness.send_to_room(ada, room, "hello");
  }
  CachingReader reader(harness);
  const auto statements_of = [&](const User& user, MessageQuery query) {
    query.newest_first = true;
    query.page.page_size = 20;
    Reader& snapshot = reader.begin();
    tracer.start();
    EXPECT_TRUE(snapshot.session(user.session).value());
    EXPECT_EQ(reader.list(user, query).value().items.size(), 20U);
    tracer.stop();
    return tracer.statements.size();
  };
  EXPECT_GT(statements_of(ada, {.peer = "bob"}), 60U);
  EXPECT_GT(statements_of(bob, {.conversation = room}), 60U);
  const MessageId last = harness.send_to_room(ada, room, "hello").message.id;
  harness.apply_as<SetMemberState>(bob, room, last);
  harness.apply(Sweep{});
  EXPECT_EQ(statements_of(ada, {.peer = "bob"}), 0U) << "the commands did not concern this conversation";
  EXPECT_EQ(statements_of(bob, {.conversation = room}), 2U + 3)
      << "the new message, its details and its room";
  EXPECT_EQ(statements_of(ada, {.conversation = room}), 2U) << "the kind of conversation, and the membership";
  harness.send(bob, ada);
  EXPECT_EQ(statements_of(ada, {.peer = "bob"}), 2U + 5) << "the message, and the lanes that were not listed";
  harness.send(bob, ada);
  EXPECT_EQ(statements_of(ada, {.peer = "bob"}), 2U) << "the message and its details";
}

TEST(ChangeJournalTest, ReturnsOnlyUnbrokenSequencesOfCommits) {
  ChangeJournal journal;
  const auto count = [&](std::uint64_t from, std::uint64_t to) {
    const auto commits = journal.between(Position(from), Position(to));
    return commits ? std::ssize(*commits) : -1;
  };
  journal.append({.from = Position(1), .to = Position(3)});
  journal.append({.from = Position(3), .to = Position(5)});
  EXPECT_EQ(count(1, 5), 2);
  EXPECT_EQ(count(5, 5), 0);
  for (const auto& [from, to] : {std::pair{0U, 5U}, {2U, 5U}, {1U, 4U}, {1U, 6U}, {5U, 3U}, {3U, 1U}}) {
    EXPECT_EQ(count(from, to), -1) << from << " to " << to;
  }
  journal.append({.from = Position(3), .to = Position(6)});  // The previous commit was rolled back.
  EXPECT_EQ(count(1, 6), -1);
  EXPECT_EQ(count(3, 6), 1);
  for (std::uint64_t from = 6; from < 9; ++from) {
    journal.append({.from = Position(from),
                    .to = Position(from + 1),
                    .messages = std::vector<MessageId>(ChangeJournal::kMaxRows / 3)});
  }
  EXPECT_EQ(count(6, 9), -1) << "the journal is bounded";
  EXPECT_EQ(count(7, 9), 2);
}

}  // namespace
}  // namespace parley::chat
