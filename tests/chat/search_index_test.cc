// Tests the search index: which words match, that deleted words are purged from its file, and what a purge
// costs.
#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>

#include <fstream>
#include <iterator>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "base/hex.h"
#include "chat/model/text_normalization.h"
#include "chat/search/search_index.h"
#include "chat/search/search_words.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"

namespace parley::chat {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(SearchWords, MatchTheExamplesSharedWithTheWebApp) {
  std::ifstream examples(PARLEY_SEARCH_WORDS);
  int count = 0;
  for (std::string line; std::getline(examples, line);) {
    if (const std::size_t tab = line.find('\t'); tab != std::string::npos) {
      EXPECT_EQ(search_words(line.substr(0, tab)), line.substr(tab + 1));
      ++count;
    }
  }
  EXPECT_GT(count, 10);
}

TEST(SearchWords, DoNotChangeTheStoredKeysOfDisplayNames) {
  EXPECT_EQ(check_display_name("Cœur™ Søren й C++ ١ ک 산")->key, "cœurtmsorenиc١ک\u1109\u1161\u11ab");
}

class SearchIndexTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kSmallShardBytes = 8'000;

  MessageId say(const std::string& body) { return world_.say(ann_, room_, body).message.id; }
  std::vector<MessageId> say_many(int count) {
    std::vector<MessageId> ids;
    for (int i = 0; i < count; ++i) {
      ids.push_back(say("small talk number " + std::to_string(i)));
    }
    return ids;
  }
  void change(MessageId id, MessageChange how, const std::string& text = {}) {
    ASSERT_EQ(world_.act<ChangeMessage>(ann_, id, how, text).verdict, Verdict::done);
  }
  void follow(SearchIndex::Scope scope = SearchIndex::Scope::everything) {
    Reader& reader = world_.read();
    while (index_->follow(reader, scope).value() != SearchIndex::Progress::complete) {
    }
  }
  void purge() {
    while (index_->purge_step().value()) {
    }
    EXPECT_FALSE(index_->needs_purge());
  }
  std::vector<MessageId> find(const std::string& typed) {
    follow();
    std::vector<MessageId> ids;
    PageRequest wanted;
    do {
      const auto page = index_->find(world_.read(), ann_.id, parse_search(typed, 0).value(), wanted).value();
      std::ranges::for_each(page.items, [&ids](const Hit& hit) { ids.push_back(hit.message.id); });
      wanted.page_token = page.next_page_token;
    } while (!wanted.page_token.empty());
    return ids;
  }
  // Returns the raw bytes of the index file and of its SQLite WAL.
  [[nodiscard]] std::string on_disk() const {
    std::string bytes;
    for (const std::string& path : {file_, file_ + "-wal"}) {
      std::ifstream in(path, std::ios::binary);
      bytes.append(std::istreambuf_iterator<char>(in), {});
    }
    return bytes;
  }
  // Updates and purges the index, and returns how many instructions SQLite executed for that.
  std::int64_t steps_to_catch_up() {
    static_cast<void>(world_.read());
    listener_.start();
    follow();
    purge();
    listener_.stop();
    return listener_.steps;
  }

  testing::StatementListener listener_;
  testing::World world_;
  testing::User ann_ = world_.create("ann");
  testing::User bob_ = world_.create("bob");
  RoomId room_{world_.act<CreateRoom>(ann_, FoldedName{"room", "room"}).position.value()};
  const std::string file_ = world_.path() + ".search";
  std::optional<SearchIndex> index_{std::in_place, file_, kSmallShardBytes};
};

TEST_F(SearchIndexTest, MatchesWordsAsSpeakersOfEachLanguageExpect) {
  struct Example {
    const char* text;
    const char* finds;
    const char* misses;
  };
  for (const auto& [text, finds, misses] : {Example{"Parley™ rocks", "parley", "parleytm"},
                                            {"mon cœur", "coeur", "cur"},
                                            {"یک کتاب", "كتاب", "كتب"},
                                            {"غرفة ١٢٣", "123", "321"},
                                            {"산에 가요", "산", "사"},
                                            {"バスが来た", "ﾊﾞｽ", "ハ"},
                                            {"ไม่ใช่", "ไม่", "ไม"},
                                            {"мой ёж", "еж", "мои"},
                                            {"plan C", "c", "C++"},
                                            {"I like C++", "c++", "C#"},
                                            {"I like C#", "\"like c#\"", "C"},
                                            {"Notepad++", "notepad", "note"},
                                            {"a notepad", "notepad", "notepad++"},
                                            {"🇩🇪🇸🇪", "🇸🇪", "🇪🇸"}}) {
    const MessageId id = say(text);
    EXPECT_THAT(find(finds), ::testing::Contains(id)) << finds << " in " << text;
    EXPECT_THAT(find(misses), ::testing::Not(::testing::Contains(id))) << misses << " in " << text;
  }
}

TEST_F(SearchIndexTest, RebuildsAnIndexOfThePreviousVersion) {
  const MessageId id = say("mon cœur");
  const std::string applied = std::to_string(world_.position().value());
  SQLite::Database(file_, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE)
      .exec(
          "CREATE TABLE progress (whose TEXT PRIMARY KEY, messages INTEGER, events INTEGER, clears_after "
          "INTEGER); CREATE VIRTUAL TABLE said USING fts5 (words, marks);"
          "INSERT INTO said VALUES ('retractedlongago', ''); INSERT INTO progress VALUES ('3 " +
          base::to_string(world_.read().cluster_id()) + "', " + applied + ", " + applied + ", 0)");
  EXPECT_THAT(find("coeur"), ElementsAre(id));
  EXPECT_FALSE(on_disk().contains("retractedlongago"));
}

// FTS5 stores a word without the prefix that it shares with the previous word. These tests therefore give
// each word a unique first character, and look for the rest of the word in the file.
TEST_F(SearchIndexTest, PurgesTheWordsOfEveryKindOfDeletionFromTheFileAndItsWal) {
  const testing::User eve = world_.create("eve");
  const testing::User loner = world_.create("loner");
  const MessageId retracted = say("1retractedword");
  say_many(300);
  const MessageId edited = say("2editedword");
  const MessageId deleted = world_.send(ann_, bob_, "3deletedword");
  say_many(300);
  world_.send(ann_, eve, "4receivedword");
  world_.erase(ann_, {world_.send(eve, ann_, "5sentword")});
  world_.send(loner, loner, "6noteword");
  const MessageId kept = world_.send(eve, ann_, "7keptword");
  follow();
  const std::vector<std::string> endings = {"retractedword", "editedword", "deletedword",
                                            "receivedword",  "sentword",   "noteword"};
  EXPECT_THAT(endings,
              ::testing::Each(::testing::Truly([&](auto& word) { return on_disk().contains(word); })));

  change(retracted, MessageChange::retract);
  change(edited, MessageChange::edit, "corrected");
  world_.erase(ann_, {deleted});
  world_.erase(bob_, {deleted});
  world_.erase_account(eve);
  world_.erase_account(loner);
  say("8unindexedword");
  follow(SearchIndex::Scope::changes_only);
  index_.emplace(file_, kSmallShardBytes);  // Pending purges must survive a restart.
  follow(SearchIndex::Scope::changes_only);
  purge();
  const std::string bytes = on_disk();
  for (const std::string& word : endings) {
    EXPECT_FALSE(bytes.contains(word)) << word;
  }
  EXPECT_FALSE(bytes.contains("unindexedword"));
  EXPECT_THAT(find("corrected"), ElementsAre(edited));
  EXPECT_THAT(find("7keptword"), ElementsAre(kept));
  EXPECT_EQ(find("small talk").size(), 600U);
}

// The edits cause shards to split, and the retractions cause shards to be deleted.
TEST_F(SearchIndexTest, FindsExactlyTheRemainingMessagesAfterRandomChangesAndPurges) {
  std::mt19937_64 random(1);
  std::vector<MessageId> remaining;  // Newest first.
  const auto ending_of = [](MessageId id) { return "q" + std::to_string(id.value()) + "z"; };
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 8; ++i) {
      const MessageId next(world_.position().value() + 1);
      remaining.insert(remaining.begin(),
                       say("common " + std::string(random() % 3'000, 'x') + ending_of(next)));
    }
    follow();
    std::vector<MessageId> retracted;
    for (int i = 0; i < 6; ++i) {
      const auto victim = remaining.begin() + static_cast<std::ptrdiff_t>(random() % remaining.size());
      change(*victim, MessageChange::retract);
      retracted.push_back(*victim);
      remaining.erase(victim);
    }
    change(remaining[random() % remaining.size()], MessageChange::edit, "common " + std::string(9'000, 'y'));
    follow();
    purge();
    const std::string bytes = on_disk();
    for (const MessageId id : retracted) {
      EXPECT_FALSE(bytes.contains(ending_of(id))) << "round " << round;
    }
    ASSERT_EQ(find("common"), remaining) << "round " << round;
  }
}

TEST_F(SearchIndexTest, PurgeRewritesOneShardRegardlessOfRetractionCountAndIndexSize) {
  const std::vector<MessageId> oldest = say_many(400);
  follow();
  change(oldest[0], MessageChange::retract);
  const std::int64_t in_small_index = steps_to_catch_up();
  say_many(4'000);
  follow();
  for (std::size_t i = 1; i <= 20; ++i) {
    change(oldest[i], MessageChange::retract);
  }
  EXPECT_LT(steps_to_catch_up(), 2 * in_small_index);
}

TEST_F(SearchIndexTest, AccountDeletionLooksUpOnlyThatAccountsMessages) {
  constexpr int kOthers = 4'000;
  say_many(kOthers);
  constexpr int kReceived = 1'100;  // More messages than the index removes in one step.
  for (const int received : {1, kReceived}) {
    const testing::User leaver = world_.create("leaver");
    for (int i = 0; i < received; ++i) {
      world_.send(ann_, leaver, "1farewellword");
    }
    follow();
    world_.erase_account(leaver);
    world_.sweep_all();
    steps_to_catch_up();
    const auto lookups = std::ranges::count_if(listener_.statements, [](const std::string& sql) {
      return sql.contains("FROM message WHERE id = ?");
    });
    EXPECT_EQ(lookups, received);
    EXPECT_FALSE(on_disk().contains("farewellword"));
  }
}

TEST_F(SearchIndexTest, DeletedFileIsNoLongerFoundByName) {
  const FileId file(world_.act<CreateFile>(ann_, FileLabel{"1layoffs.xlsx", "", 0}).position.value());
  std::vector<MessageId> ids;
  for (int i = 0; i < 60; ++i) {  // More than one page of hits.
    const auto sent =
        world_.act<SendMessage>(ann_, "", AccountId(), "see this", room_, MessageId(), std::vector{file});
    ids.insert(ids.begin(), sent.message.id);
  }
  EXPECT_EQ(find("1layoffs"), ids);
  ASSERT_EQ(world_.act<DeleteFile>(ann_, file).verdict, Verdict::done);
  EXPECT_THAT(find("1layoffs"), IsEmpty());
  EXPECT_EQ(find("see this"), ids);
  purge();
  EXPECT_FALSE(on_disk().contains("layoffs"));
}

}  // namespace
}  // namespace parley::chat
