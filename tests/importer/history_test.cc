#include <fmt/format.h>

#include <random>

#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "importer/history/text_splitting.h"
#include "tests/importer/importer_fixture.h"

namespace parley::importer {
namespace {

class HistoryTest : public ImporterTest {
 protected:
  std::string account_name_for(const std::string& name) {
    return directory_.at(directory_.add_person({.key = name, .name = name}, Role::member)).name;
  }
  std::string room_name_for(const std::string& name) {
    return directory_.at(directory_.add_room({.key = name, .name = name})).name;
  }
  void add_at(std::int64_t time, Message message) {
    message.conversation = room_;
    message.author = ann_;
    message.key = std::to_string(time);
    message.sent_at_unix_us = time;
    ASSERT_TRUE(history_.add(message));
  }

  PersonId ann_ = directory_.add_person({.key = "1", .name = "ann"}, Role::member);
  ConversationId room_ = directory_.add_room({.key = "1", .name = "general"});
};

TEST_F(HistoryTest, AccountNamesBecomeValidAndUnique) {
  EXPECT_EQ(account_name_for("Bob"), "bob");
  EXPECT_EQ(account_name_for("Ann"), "ann-2");
  EXPECT_EQ(account_name_for("José Müller"), "jose-muller");
  EXPECT_EQ(account_name_for("all"), "all-2");
  EXPECT_EQ(account_name_for("山田"), "user");
  EXPECT_EQ(person("山田").display_name, "山田");
  EXPECT_EQ(account_name_for(std::string(40, 'a')), std::string(32, 'a'));
  EXPECT_EQ(account_name_for(std::string(41, 'a')), std::string(30, 'a') + "-2");
  EXPECT_EQ(reported(Reason::account_renamed).size(), 6U);
}

TEST_F(HistoryTest, RoomNamesDifferInMoreThanCaseAndComposition) {
  EXPECT_EQ(room_name_for("küche"), "küche");
  EXPECT_EQ(room_name_for("Ku\u0308che"), "Ku\u0308che-2");
  EXPECT_EQ(room_name_for("two\r\nlines"), "two lines");
  EXPECT_EQ(room_name_for("#"), "room");
  EXPECT_EQ(room_name_for(std::string(80, 'a')), std::string(64, 'a'));
}

TEST_F(HistoryTest, LongTopicIsShortenedAndReported) {
  directory_.add_room({.key = "2", .name = "news", .topic = std::string(251, 'a')});
  EXPECT_EQ(conversation("2").topic, std::string(249, 'a') + "…");
  EXPECT_EQ(reported(Reason::description_shortened), Subjects({{"#news", 1}}));
}

TEST_F(HistoryTest, NumberOfPeopleDecidesTheKindOfConversation) {
  Texts people;
  std::map<ConversationKind, std::size_t> largest;
  for (int count = 1; count <= 10; ++count) {
    people.push_back(std::to_string(count));
    const Conversation& added = directory_.at(directory_.find_or_add_conversation_of(people));
    largest[added.kind] = added.members.size();
  }
  EXPECT_EQ(largest[ConversationKind::direct], 2U);
  EXPECT_EQ(largest[ConversationKind::group], 9U);
  EXPECT_EQ(largest[ConversationKind::private_room], 10U);
}

TEST_F(HistoryTest, MembershipsBeyondAPersonsLimitAreReported) {
  for (std::size_t number = 0; number <= base::kMaxRoomsPerAccount; ++number) {
    const std::string name = fmt::format("r{}", number);
    directory_.add_member(directory_.add_room({.key = name, .name = name}), ann_, false);
  }
  EXPECT_EQ(reported(Reason::too_many_members), Subjects({{"ann in #r1000", 1}}));
}

TEST_F(HistoryTest, ReplyStaysInItsThreadOnlyIfTheFirstMessagePrecedesIt) {
  add_at(4, {.text = "reply to a reply", .thread_key = "3"});
  add_at(3, {.text = "reply", .thread_key = "2"});
  add_at(2, {.text = "first"});
  add_at(1, {.text = "too early", .thread_key = "2"});
  add_at(5, {.text = "orphan", .thread_key = "9"});
  take_messages();
  Texts threads;
  for (const Message& message : messages_) {
    threads.push_back(message.key + ">" + message.thread_key);
  }
  EXPECT_EQ(threads, Texts({"1>", "2>", "3>2", "4>", "5>"}));
  EXPECT_EQ(std::ranges::count(messages_, "", &Message::absent_thread_key), 2);
}

TEST_F(HistoryTest, NewestPinsAreKept) {
  for (std::int64_t time = base::kMaxPins + 2; time > 0; --time) {
    add_at(time, {.text = "note", .is_pinned = true});
  }
  take_messages();
  EXPECT_FALSE(messages_.at(1).is_pinned);
  EXPECT_TRUE(messages_.at(2).is_pinned);
  EXPECT_EQ(reported(Reason::too_many_pins), Subjects({{"#general", 2}}));
}

TEST_F(HistoryTest, MostPopularReactionsAreKept) {
  Message message{.text = "many emoji"};
  for (int offset = 0; offset <= 20; ++offset) {
    message.reactions[std::string("\xf0\x9f\x98") + static_cast<char>(0x80 + offset)] = {ann_};
  }
  message.reactions["🚀"] = {ann_, PersonId(2)};
  add_at(1, message);
  for (std::uint32_t id = 1; id <= base::kMaxReactions; ++id) {
    message.reactions["🚀"].insert(PersonId(id));
  }
  add_at(2, message);
  take_messages();
  EXPECT_EQ(messages_.at(0).reactions.size(), base::kMaxEmojis);
  EXPECT_TRUE(messages_.at(0).reactions.contains("🚀"));
  EXPECT_EQ(messages_.at(1).reactions.size(), 1U);
  EXPECT_EQ(reported(Reason::too_many_reactions), Subjects({{"#general", 2 + 21}}));
}

TEST_F(HistoryTest, TextAndFilesThatDoNotFitContinueInFurtherMessages) {
  add_at(1, {.text = std::string(20'000, 'a'),
             .is_pinned = true,
             .files = std::vector(11, File{.name = "a/b.txt"})});
  take_messages();
  ASSERT_EQ(messages_.size(), 3U);
  EXPECT_EQ(messages_[0].text + messages_[1].text, std::string(20'000, 'a'));
  EXPECT_FALSE(messages_[1].is_pinned);
  EXPECT_EQ(messages_[1].files.size(), 10U);
  EXPECT_EQ(messages_[2].key, "1+2");
  EXPECT_EQ(messages_[2].files.at(0).name, "a_b.txt");
  EXPECT_EQ(reported(Reason::message_split), Subjects({{"#general", 1}}));
}

TEST_F(HistoryTest, OversizedFileLeavesANote) {
  add_at(1, {.files = {{.name = "film.mp4", .size_bytes = base::kMaxFileBytes + 1}}});
  take_messages();
  EXPECT_EQ(transcript(), Texts({"ann: (The file film.mp4 was not imported.)"}));
  EXPECT_EQ(reported(Reason::file_too_large), Subjects({{"film.mp4", 1}}));
}

TEST_F(HistoryTest, ReportCountsEverythingButKeepsABoundedNumberOfSubjects) {
  for (std::size_t number = 0; number < 2 * Report::kMaxSubjects; ++number) {
    history_.report().add(Reason::missing_file, std::to_string(number));
  }
  EXPECT_EQ(reported(Reason::missing_file).size(), Report::kMaxSubjects);
  EXPECT_EQ(history_.report().findings().at(Reason::missing_file).count, 2 * Report::kMaxSubjects);
}

TEST(TextSplitting, CodeBlockIsClosedAndReopened) {
  const std::string line(10'000, 'x');
  EXPECT_EQ(split_text("```sh\n" + line + "\n" + line + "\n```\nend"),
            Texts({"```sh\n" + line + "\n```", "```sh\n" + line + "\n```\nend"}));
}

TEST(TextSplitting, RandomTextKeepsItsWordsInPartsThatFit) {
  const Texts tokens = {"😀", "ü", "word", " ", "\n", "\n```\n"};
  const auto words_of = [](std::string text) {
    std::erase_if(text, [](char c) { return c == ' ' || c == '\n' || c == '`'; });
    return text;
  };
  for (unsigned seed = 0; seed < 24; ++seed) {
    std::mt19937 random(seed);
    std::string text;
    while (text.size() < 3 * base::kMaxBodyBytes) {
      text += tokens[random() % (1 + seed % tokens.size())];
    }
    std::string joined;
    for (const std::string& part : split_text(text)) {
      ASSERT_TRUE(part.size() <= base::kMaxBodyBytes && base::is_utf8(part)) << "seed " << seed;
      joined += part;
    }
    ASSERT_TRUE(words_of(joined) == words_of(text)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace parley::importer
