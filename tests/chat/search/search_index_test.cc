// Tests the search index: which words match, that deleted words are purged from its file, and what a purge
// costs.
#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "base/hex.h"
#include "chat/model/text_normalization.h"
#include "chat/search/search_index.h"
#include "chat/search/term_filter.h"
#include "chat/search/word_forms.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"

namespace parley::chat {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SearchIndexTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kSmallShardBytes = 3'000;
  static constexpr std::chrono::milliseconds kNoTime{0};

  MessageId post(const std::string& body) { return harness_.send_to_room(ann_, room_, body).message.id; }
  std::vector<MessageId> post_many(int count) {
    std::vector<MessageId> ids;
    for (int i = 0; i < count; ++i) {
      ids.push_back(post("small talk number " + std::to_string(i)));
    }
    return ids;
  }
  void change(MessageId id, MessageChange kind, const std::string& text = {}) {
    ASSERT_EQ(harness_.apply_as<ChangeMessage>(ann_, id, kind, text).verdict, Verdict::done);
  }
  void update_index(SearchIndex::Scope scope = SearchIndex::Scope::everything) {
    Reader& reader = harness_.read();
    while (index_->advance(reader, scope).value() != SearchIndex::Progress::complete) {
    }
  }
  void purge() {
    while (index_->purge_step().value()) {
    }
    EXPECT_FALSE(index_->needs_purge());
  }
  // Returns the hits of all pages, and sets `page_count_`.
  std::vector<MessageId> find(const std::string& input,
                              std::chrono::milliseconds page_time = SearchIndex::kPageTime) {
    update_index();
    std::vector<MessageId> ids;
    std::set<std::string> tokens;
    PageRequest request;
    do {
      const auto page =
          index_->find(harness_.read(), ann_.id, parse_search(input, 0).value(), request, page_time).value();
      std::ranges::for_each(page.items, [&ids](const SearchHit& hit) { ids.push_back(hit.message.id); });
      request.page_token = page.next_page_token;
    } while (tokens.insert(request.page_token).second && !request.page_token.empty());
    EXPECT_EQ(request.page_token, "") << "a page made no progress";
    page_count_ = tokens.size();
    return ids;
  }
  // Returns the raw bytes of the index file and of its SQLite WAL.
  [[nodiscard]] std::string index_file_bytes() const {
    std::string bytes;
    for (const std::string& path : {file_, file_ + "-wal"}) {
      std::ifstream in(path, std::ios::binary);
      bytes.append(std::istreambuf_iterator<char>(in), {});
    }
    return bytes;
  }
  // Updates and purges the index, and returns how many instructions SQLite executed for that.
  std::int64_t steps_to_catch_up() {
    static_cast<void>(harness_.read());
    tracer_.start();
    update_index();
    purge();
    tracer_.stop();
    return tracer_.steps;
  }
  // Returns how many of the traced statements have looked up a message in the state.
  [[nodiscard]] std::ptrdiff_t message_lookups() const {
    return std::ranges::count_if(
        tracer_.statements, [](const std::string& sql) { return sql.contains("FROM message WHERE id = ?"); });
  }

  // Checks the hits of a search, and returns the number of shards on which the search ran an FTS5 query.
  std::size_t shards_queried(const std::string& input, const std::vector<MessageId>& expected) {
    update_index();
    tracer_.start();
    EXPECT_EQ(find(input), expected) << input;
    tracer_.stop();
    std::set<std::string> queries(tracer_.statements.begin(), tracer_.statements.end());
    std::erase_if(queries, [](const std::string& sql) { return !sql.contains(" MATCH "); });
    return queries.size();
  }
  // Closes the index, deletes its term filters, and reopens it. This imitates an index file written by an
  // older Parley release that has no filters.
  void reopen_without_filters() {
    index_.reset();
    {
      SQLite::Database db(file_, SQLite::OPEN_READWRITE);
      for (SQLite::Statement shards(db, "SELECT number FROM shard"); shards.executeStep();) {
        db.exec("DELETE FROM shard_" + shards.getColumn(0).getString() + "_changes WHERE id < 0");
      }
    }
    index_.emplace(file_, kSmallShardBytes);
  }

  testing::StatementTracer tracer_;
  testing::ChatHarness harness_;
  testing::User ann_ = harness_.create_account("ann");
  testing::User bob_ = harness_.create_account("bob");
  RoomId room_{harness_.apply_as<CreateRoom>(ann_, NormalizedName{"room", "room"}).position.value()};
  const std::string file_ = harness_.path() + ".search";
  std::optional<SearchIndex> index_{std::in_place, file_, kSmallShardBytes};
  std::size_t page_count_ = 0;
};

TEST_F(SearchIndexTest, RecheckErasesMessagesThatWereDeletedWithoutAnEvent) {
  const MessageId deleted = post("xylophone");
  const MessageId kept = post("zebra");
  post_many(1'100);
  index_->begin_recheck();
  update_index();
  EXPECT_FALSE(index_->needs_purge());
  ASSERT_TRUE(index_file_bytes().contains("ylophone"));
  SQLite::Database(harness_.path(), SQLite::OPEN_READWRITE)
      .exec("DELETE FROM message WHERE id = " + std::to_string(deleted.value()));
  harness_.crash_and_reopen();
  index_->begin_recheck();
  update_index();
  purge();
  EXPECT_FALSE(index_file_bytes().contains("ylophone"));
  EXPECT_THAT(find("zebra"), ElementsAre(kept));
}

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
    const MessageId id = post(text);
    EXPECT_THAT(find(finds), ::testing::Contains(id)) << finds << " in " << text;
    EXPECT_THAT(find(misses), ::testing::Not(::testing::Contains(id))) << misses << " in " << text;
  }
}

TEST_F(SearchIndexTest, FindsOtherFormsOfAWordUnlessItIsQuoted) {
  const MessageId plural = post("two releases planned");
  const MessageId singular = post("the release plan");
  EXPECT_THAT(find("release"), ElementsAre(singular, plural));
  EXPECT_THAT(find("plans releasing from:ann in:room"), ElementsAre(singular, plural));
  EXPECT_THAT(find("\"release\""), ElementsAre(singular));
  EXPECT_THAT(find("“releases planned” two"), ElementsAre(plural));
  EXPECT_THAT(find("\"releases plan\""), IsEmpty());
  EXPECT_THAT(find("rel* plan"), ElementsAre(singular, plural));
  EXPECT_THAT(find("re*"), IsEmpty());
}

TEST_F(SearchIndexTest, FromAcceptsDisplayNamesButPrefersAccountNames) {
  harness_.apply_as<JoinOrLeave>(bob_, room_, true);
  harness_.apply_as<SetProfile>(ann_, check_display_name("Anna Müller").value());
  harness_.apply_as<SetProfile>(bob_, check_display_name("Ann \"Bo\" Müller").value());
  const MessageId by_ann = post("hello");
  const MessageId by_bob = harness_.send_to_room(bob_, room_, "hello").message.id;
  for (const char* query :
       {"from:ann", "from:Anna", "from:\"anna muller\" hello", "hello from: “Anna Müller”"}) {
    EXPECT_THAT(find(query), ElementsAre(by_ann)) << query;
  }
  EXPECT_THAT(find(R"(from:"Ann \"Bo\" Müller")"), ElementsAre(by_bob));
  EXPECT_THAT(find("from:Müller"), ElementsAre(by_bob, by_ann));
  const auto unknown = index_->find(harness_.read(), ann_.id, parse_search("from:Mül", 0).value(), {});
  EXPECT_EQ(unknown.error().message, "from:Mül does not match any account name or display name.");
}

TEST_F(SearchIndexTest, InAcceptsEveryRoomName) {
  const std::vector<std::pair<std::string, std::vector<std::string>>> filters_by_name = {
      {"Проект «Весна»", {"\"#Проект «Весна»\"", "“Проект «Весна»”", "\"проект весна\""}},
      {"big plan", {"\"big plan\"", "\"big plan”"}},
      {R"("big" plan)", {R"("\"big\" plan")"}},
      {R"(a\b\)", {R"("a\\b\\")", R"(a\b\)"}},
      {"\"", {R"("\"")"}},
      {"from:me", {"from:me"}}};
  for (const auto& [name, filters] : filters_by_name) {
    const RoomId room(harness_.apply_as<CreateRoom>(ann_, check_room_name(name).value()).position.value());
    const MessageId id = harness_.send_to_room(ann_, room, "agenda").message.id;
    for (const std::string& filter : filters) {
      EXPECT_THAT(find("in:" + filter + " agenda"), ElementsAre(id)) << filter;
      EXPECT_THAT(find("agenda in:" + filter), ElementsAre(id)) << filter;
    }
  }
}

TEST_F(SearchIndexTest, InWithAnAtSignPrefersTheDirectConversationToARoomOfThatName) {
  const RoomId room(harness_.apply_as<CreateRoom>(ann_, check_room_name("@bob").value()).position.value());
  const MessageId in_room = harness_.send_to_room(ann_, room, "agenda").message.id;
  const MessageId direct = harness_.send(ann_, bob_, "agenda");
  EXPECT_THAT(find("in:@bob agenda"), ElementsAre(direct));
  EXPECT_THAT(find("in:#@bob agenda"), ElementsAre(in_room));
}

// A power failure can put the state back to a position before an edit that the index has already passed.
TEST_F(SearchIndexTest, PostponedMessageIsNotIndexedFromAStateThatIsBehindTheIndex) {
  update_index();
  const MessageId id = post("xylophone");
  const StateOptions older_state{.path = harness_.path() + ".older", .vfs = {}};
  ASSERT_TRUE(harness_.machine().commit() && harness_.machine().begin_copy(older_state.path));
  ASSERT_TRUE(harness_.machine().copy_some(10'000).value().has_value());
  change(id, MessageChange::edit, "zebra");
  update_index(SearchIndex::Scope::changes_only);

  const auto older_reader = Reader::open(older_state).value();
  ASSERT_TRUE(older_reader->begin());
  ASSERT_TRUE(index_->advance(*older_reader, SearchIndex::Scope::everything));
  older_reader->end();
  EXPECT_THAT(find("zebra"), ElementsAre(id));
}

TEST_F(SearchIndexTest, FindsRepliesThatAppearOnlyInAThread) {
  harness_.apply(RaiseFormat{});
  const MessageId first = post("question");
  const auto reply = harness_.apply_as<SendMessage>(ann_, "", AccountId(), "answer", room_, MessageId(),
                                                    std::vector<FileId>(), first);
  EXPECT_THAT(find("answer"), ElementsAre(reply.message.id));
}

TEST_F(SearchIndexTest, RebuildsAnIndexOfVersion3) {
  const MessageId id = post("mon cœur");
  const std::string applied = std::to_string(harness_.position().value());
  SQLite::Database(file_, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE)
      .exec(
          "CREATE TABLE progress (whose TEXT PRIMARY KEY, messages INTEGER, events INTEGER, clears_after "
          "INTEGER); CREATE VIRTUAL TABLE said USING fts5 (words, marks);"
          "INSERT INTO said VALUES ('retractedlongago', ''); INSERT INTO progress VALUES ('3 " +
          base::to_string(harness_.read().cluster_id()) + "', " + applied + ", " + applied + ", 0)");
  EXPECT_THAT(find("coeur"), ElementsAre(id));
  EXPECT_FALSE(index_file_bytes().contains("retractedlongago"));
}

// FTS5 stores words in sorted order, and omits the prefix that a word shares with the previous word, so the
// file may not contain a word in full. These tests therefore give each word a unique first character, as in
// "1retractedword", and look for the rest ("retractedword") in the file.
TEST_F(SearchIndexTest, PurgesTheWordsOfEveryKindOfDeletionFromTheFileAndItsWal) {
  const testing::User eve = harness_.create_account("eve");
  const testing::User loner = harness_.create_account("loner");
  const MessageId retracted = post("1retractedword");
  post_many(300);
  const MessageId edited = post("2editedword");
  const MessageId deleted = harness_.send(ann_, bob_, "3deletedword");
  post_many(300);
  harness_.send(ann_, eve, "4receivedword");
  harness_.delete_messages(ann_, {harness_.send(eve, ann_, "5sentword")});
  harness_.send(loner, loner, "6noteword");
  const MessageId kept = harness_.send(eve, ann_, "7keptword");
  update_index();
  change(edited, MessageChange::edit, "9interimword");
  update_index();
  const std::vector<std::string> suffixes = {"retractedword", "editedword", "deletedword", "receivedword",
                                             "sentword",      "noteword",   "interimword"};
  EXPECT_THAT(suffixes, ::testing::Each(
                            ::testing::Truly([&](auto& word) { return index_file_bytes().contains(word); })));

  change(retracted, MessageChange::retract);
  change(edited, MessageChange::edit, "corrected");
  harness_.delete_messages(ann_, {deleted});
  harness_.delete_messages(bob_, {deleted});
  harness_.delete_account(eve);
  harness_.delete_account(loner);
  post("8unindexedword");
  update_index(SearchIndex::Scope::changes_only);
  // Reopen the index, because pending purges must survive a restart.
  index_.emplace(file_, kSmallShardBytes);
  update_index(SearchIndex::Scope::changes_only);
  purge();
  const std::string bytes = index_file_bytes();
  for (const std::string& word : suffixes) {
    EXPECT_FALSE(bytes.contains(word)) << word;
  }
  EXPECT_FALSE(bytes.contains("unindexedword"));
  EXPECT_THAT(find("corrected"), ElementsAre(edited));
  EXPECT_THAT(find("7keptword"), ElementsAre(kept));
  EXPECT_EQ(find("small talk").size(), 600U);
}

// The edits make shards too large, so that purges split them. The retractions leave shards empty, so that
// purges delete them.
TEST_F(SearchIndexTest, FindsExactlyTheRemainingMessagesAfterRandomChangesAndPurges) {
  std::mt19937_64 random(1);
  std::vector<MessageId> remaining;  // Newest first.
  const auto unique_suffix_of = [](MessageId id) { return "q" + std::to_string(id.value()) + "z"; };
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 8; ++i) {
      const MessageId next(harness_.position().value() + 1);
      remaining.insert(remaining.begin(),
                       post("common " + std::string(random() % 3'000, 'x') + unique_suffix_of(next)));
    }
    update_index();
    std::vector<MessageId> retracted;
    for (int i = 0; i < 6; ++i) {
      const auto victim = remaining.begin() + static_cast<std::ptrdiff_t>(random() % remaining.size());
      change(*victim, MessageChange::retract);
      retracted.push_back(*victim);
      remaining.erase(victim);
    }
    change(remaining[random() % remaining.size()], MessageChange::edit, "common " + std::string(9'000, 'y'));
    update_index();
    purge();
    const std::string bytes = index_file_bytes();
    for (const MessageId id : retracted) {
      EXPECT_FALSE(bytes.contains(unique_suffix_of(id))) << "round " << round;
    }
    ASSERT_EQ(find("common"), remaining) << "round " << round;
  }
}

using Words = std::vector<std::string>;

// A naive model of search, which compares the phrase with the text word by word at every position.
bool contains_phrase(const Words& text, const Words& phrase, bool ends_in_prefix) {
  for (std::size_t start = 0; start + phrase.size() <= text.size(); ++start) {
    const auto from = text.begin() + static_cast<std::ptrdiff_t>(start);
    const std::string& last = text[start + phrase.size() - 1];
    if (std::equal(phrase.begin(), phrase.end() - 1, from) &&
        (ends_in_prefix ? last.starts_with(phrase.back()) : last == phrase.back())) {
      return true;
    }
  }
  return false;
}

std::string joined_by_spaces(const Words& words) {
  std::string text;
  std::ranges::for_each(words, [&text](const std::string& word) { text += word + ' '; });
  return text.substr(0, text.size() - 1);
}

// The hash of a word pair covers only the first three bytes of the second word. The vocabulary is chosen to
// make such hashes collide, as for "of then" and "of theory". Searches run both before and after purges,
// because an edited message keeps its old terms until a purge.
TEST_F(SearchIndexTest, AgreesWithANaiveModelThroughRandomChangesPurgesAndRestarts) {
  const Words vocabulary = {"a",    "of",  "the", "then", "they", "theory",
                            "that", "c++", "会",  "議",   "не",   "нет"};
  std::mt19937_64 random(1);
  const auto random_words = [&](std::size_t max_count) {
    Words words(1 + random() % max_count);
    std::ranges::generate(words, [&] { return vocabulary[random() % vocabulary.size()]; });
    return words;
  };
  std::map<MessageId, Words, std::greater<>> model;
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 20; ++i) {
      const Words words = random_words(12);
      model.emplace(post(joined_by_spaces(words)), words);
    }
    for (int i = 0; i < 10; ++i) {
      const auto victim = std::next(model.begin(), static_cast<std::ptrdiff_t>(random() % model.size()));
      if (random() % 3 == 0) {
        change(victim->first, MessageChange::retract);
        model.erase(victim);
      } else {
        victim->second = random_words(12);
        change(victim->first, MessageChange::edit, joined_by_spaces(victim->second));
      }
      if (random() % 3 == 0) {
        update_index();
      }
    }
    if (round % 3 == 2) {
      EXPECT_TRUE(index_->purge_step().has_value());
    }
    if (round % 4 == 3) {
      index_.emplace(file_, kSmallShardBytes);
    }
    for (int i = 0; i < 15; ++i) {
      const Words phrase = random_words(3);
      const Words word = random_words(1);
      const bool is_prefix = phrase.back().size() >= 3 && random() % 2 == 0;
      std::vector<MessageId> expected;
      for (const auto& [id, text] : model) {
        if (contains_phrase(text, phrase, is_prefix) && contains_phrase(text, word, false)) {
          expected.push_back(id);
        }
      }
      const std::string query =
          '"' + joined_by_spaces(phrase) + (is_prefix ? "\"* \"" : "\" \"") + word[0] + '"';
      ASSERT_EQ(find(query), expected) << query << " in round " << round;
      if (i == 0) {
        ASSERT_EQ(find(query, kNoTime), expected) << query << " without time in round " << round;
      }
    }
  }
}

// Each shard has only a few of the words, so the term filters let most searches skip most shards.
//
// A filter leaves out the pair terms, such as "_417". Every pair term begins with '_' and a digit, and no
// other term does. So the pair terms form one contiguous range in sort order. The filter is therefore built
// from two other ranges: the terms that sort before the pair terms, and the terms that sort after them. The
// vocabulary has words in both of these ranges, such as "0word" (before) and "plan" (after).
TEST_F(SearchIndexTest, SkippingShardsLosesNoHitThroughRandomChangesPurgesAndRestarts) {
  constexpr std::size_t kTinyShardBytes = 60;
  index_.emplace(file_, kTinyShardBytes);
  Words vocabulary = {"plan", "plans", "planned", "release", "releasing", "of", "c++", "会", "нет"};
  for (int i = 0; i < 15; ++i) {
    vocabulary.push_back(std::to_string(i) + "word");
  }
  std::mt19937_64 random(1);
  const auto random_word = [&] { return vocabulary[random() % vocabulary.size()]; };
  std::map<MessageId, Words, std::greater<>> model;
  const auto expect_hits = [&](const std::string& query, const auto& is_hit) {
    std::vector<MessageId> expected;
    for (const auto& [id, text] : model) {
      if (is_hit(text)) {
        expected.push_back(id);
      }
    }
    EXPECT_EQ(find(query), expected) << query;
  };
  for (int step = 0; step < 160 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    const Words words = {random_word(), random_word()};
    const auto victim =
        std::next(model.begin(), model.empty() ? 0 : static_cast<std::ptrdiff_t>(random() % model.size()));
    if (const auto action = random() % 20; action < 9 || model.empty()) {
      model.emplace(post(joined_by_spaces(words)), words);
    } else if (action < 12) {
      victim->second = words;
      change(victim->first, MessageChange::edit, joined_by_spaces(words));
      if (action == 9) {  // Test that a reopened index ignores a stored filter that predates this edit.
        // The shard must have a valid filter before this edit is indexed, but earlier edits may have
        // invalidated it. A purge builds new filters, so purge all dirty shards first. The purge() helper is
        // not enough: it only finishes the current pass over the shards, and a shard that this pass has
        // already visited may be dirty again.
        while (index_->needs_purge()) {
          ASSERT_TRUE(index_->purge_step().has_value());
        }
        update_index();
        index_.emplace(file_, kTinyShardBytes);
      }
    } else if (action < 15) {
      change(victim->first, MessageChange::retract);
      model.erase(victim);
    } else if (action < 17) {
      EXPECT_TRUE(index_->purge_step().has_value());
    } else {
      if (action == 17) {
        reopen_without_filters();
      }
      index_.emplace(file_, kTinyShardBytes);
    }
    const std::string word = random() % 2 == 0 ? words[0] : random_word();
    const std::set<std::string> forms = word_forms(word);
    expect_hits(word + " from:ann",
                [&](const Words& text) { return forms.contains(text[0]) || forms.contains(text[1]); });
    expect_hits('"' + joined_by_spaces(words) + "\" in:room",
                [&](const Words& text) { return text == words; });
    expect_hits("pla* \"" + word + '"', [&](const Words& text) {
      return contains_phrase(text, {"pla"}, true) && contains_phrase(text, {word}, false);
    });
  }
}

// The last shard has no term filter, so every search queries at least that shard. A filter's false positive
// would add a shard to the counts below, but the filters are deterministic and have none for these words.
TEST_F(SearchIndexTest, SearchQueriesOnlyTheShardsThatHaveItsWordsAndTags) {
  const MessageId edited = post("draft");
  post_many(600);
  const MessageId rare = post("unicorns talk");
  const MessageId direct = harness_.send(bob_, ann_, "small talk");
  post_many(600);
  const auto expect_skipping = [&] {
    EXPECT_EQ(shards_queried("absent", {}), 1U);
    EXPECT_EQ(shards_queried("small absent tal*", {}), 1U);
    EXPECT_EQ(shards_queried("\"small ox\"", {}), 1U);
    EXPECT_EQ(shards_queried("unicorn", {rare}), 2U);
    EXPECT_EQ(shards_queried("talk from:bob", {direct}), 2U);
    EXPECT_EQ(shards_queried("talk in:@bob", {direct}), 2U);
  };
  ASSERT_GT(shards_queried("abs*", {}), 5U) << "a prefix alone rules out no shard";
  expect_skipping();
  change(edited, MessageChange::edit, "final");
  EXPECT_EQ(shards_queried("final", {edited}), 2U);
  purge();
  expect_skipping();
  EXPECT_EQ(shards_queried("\"draft\"", {}), 1U);
  index_.emplace(file_, kSmallShardBytes);
  EXPECT_EQ(index_->advance(harness_.read()), SearchIndex::Progress::complete) << "the filters are stored";
  expect_skipping();

  reopen_without_filters();
  EXPECT_EQ(index_->advance(harness_.read()), SearchIndex::Progress::cleaning_up) << "one filter in a step";
  EXPECT_EQ(index_->find(harness_.read(), ann_.id, parse_search("final", 0).value(), {})->items.size(), 1U);
  expect_skipping();
}

TEST_F(SearchIndexTest, PurgeErasesTheFilterThatHoldsADeletedWord) {
  const MessageId id = post("secret");
  post_many(400);
  update_index();
  index_.reset();
  const std::string filter =
      SQLite::Database(file_).execAndGet("SELECT terms FROM shard_1_changes WHERE id < 0").getString();
  index_.emplace(file_, kSmallShardBytes);
  ASSERT_TRUE(index_file_bytes().contains(filter));
  change(id, MessageChange::retract);
  update_index();
  purge();
  EXPECT_FALSE(index_file_bytes().contains(filter));
}

TEST(TermFilter, HasAllOfItsTermsAndFewOthers) {
  constexpr int kTerms = 40'000;
  std::vector<TermHash> terms;
  terms.reserve(kTerms);
  for (int i = 0; i < kTerms; ++i) {
    terms.push_back(hash_term("word" + std::to_string(i)));
  }
  const TermFilter filter(std::string(TermFilter(terms).bytes()));
  int false_positives = 0;
  for (int i = 0; i < kTerms; ++i) {
    ASSERT_TRUE(filter.may_contain_any(std::array{hash_term("word" + std::to_string(i))}));
    false_positives += filter.may_contain_any(std::array{hash_term("other" + std::to_string(i))}) ? 1 : 0;
  }
  EXPECT_LT(false_positives, kTerms / 500);
  EXPECT_LT(filter.bytes().size(), 2U * kTerms);
}

// Filters are stored in index files. If these bytes change, raise kIndexVersion in search_index.cc, so that
// existing indexes are rebuilt.
TEST(TermFilter, KeepsItsStoredFormat) {
  const std::array terms = {hash_term("plan"), hash_term("_c7"), hash_term("нет")};
  EXPECT_EQ(TermFilter(terms).bytes(), "\x0c\xa2\x73\x5d\xce\xcd");
}

// If the index did not store pair terms, each of these searches would have to read all 1,000 messages.
TEST_F(SearchIndexTest, PhraseOfCommonWordsReadsOnlyTheMessagesThatHaveItsPairs) {
  const MessageId id = post("the of about would");
  for (int i = 0; i < 1'000; ++i) {
    post("would about of the");
  }
  update_index();
  for (const char* query : {"\"the of\"", "\"about would\"", "\"of abo\"*"}) {
    tracer_.start();
    EXPECT_THAT(find(query), ElementsAre(id)) << query;
    tracer_.stop();
    EXPECT_LT(message_lookups(), 10) << query;
  }
}

// The index looks up a prefix such as "plan*" in FTS5 only if the rest of the query matches many messages of
// a shard, as "talk" does. If the rest matches few messages, as "rare" does, the search looks for the prefix
// in the text of those messages instead.
TEST_F(SearchIndexTest, PrefixNarrowsBothRareAndCommonWords) {
  const MessageId id = post("rare planet talk");
  post("rare talk");
  post_many(1'000);
  EXPECT_THAT(find("rare plan*"), ElementsAre(id));
  tracer_.start();
  EXPECT_THAT(find("talk plan*"), ElementsAre(id));
  tracer_.stop();
  EXPECT_LT(message_lookups(), 50);
}

// A false candidate is a message that the index returns although its text does not match. Such messages must
// not count towards the limits on candidates (in search_index.cc) that end a page of results.
TEST_F(SearchIndexTest, FalseCandidatesDoNotShortenAPage) {
  const MessageId id = post("they know");
  for (int i = 0; i < 5'400; ++i) {  // More than kMaxUnscopedCandidates + kMaxExactCandidates.
    post("know they knot");          // "they knot" has the same hash as "they know".
  }
  update_index();
  const auto page =
      index_->find(harness_.read(), ann_.id, parse_search("\"they know\"", 0).value(), {}).value();
  ASSERT_EQ(page.items.size(), 1U);
  EXPECT_EQ(page.items[0].message.id, id);
  EXPECT_EQ(page.next_page_token, "");
}

TEST_F(SearchIndexTest, PhraseSearchThatRunsOutOfTimeContinuesAfterItsFalseCandidates) {
  // A search checks its deadline after each candidate and between shards. Use one large shard, so that this
  // test exercises only the check after a candidate.
  index_.emplace(file_);
  std::vector<MessageId> ids;
  for (int i = 0; i < 3; ++i) {
    ids.insert(ids.begin(), post("they know " + joined_by_spaces(Words(1'000, "café"))));
    for (int j = 0; j < 10; ++j) {
      post("know they knot " + joined_by_spaces(Words(1'000, "café")));
    }
  }
  for (const char* query : {"\"they know\"", "\"they know\" in:room"}) {
    EXPECT_EQ(find(query, kNoTime), ids) << query;
    EXPECT_GT(page_count_, 15U) << query;
  }
}

TEST_F(SearchIndexTest, PrefixSearchThatRunsOutOfTimeContinuesInTheNextShard) {
  const MessageId oldest = post("concrete proposal");
  for (int i = 0; i < 2'000; ++i) {
    post(i % 2 == 0 ? "a contract without the other prefix" : "a project without the other prefix");
  }
  const MessageId newest = post("program control");
  EXPECT_THAT(find("con* pro*", kNoTime), ElementsAre(newest, oldest));
  EXPECT_GT(page_count_, 5U);
}

TEST_F(SearchIndexTest, PageThatRunsOutOfTimeRevealsNoMatchesThatTheCallerCannotSee) {
  index_.emplace(file_);
  for (int i = 0; i < 10; ++i) {
    harness_.send(bob_, bob_, "secret");
  }
  EXPECT_THAT(find("secret", kNoTime), IsEmpty());
  EXPECT_EQ(page_count_, 1U);
}

// Each of the 50 messages in the loop contains "about" and "would", but not as the phrase "about would". Only
// the hashes of word pairs can rule these messages out, and that must work although each has 2,000 pairs.
TEST_F(SearchIndexTest, PhraseSearchReadsFewOfTheLongMessagesThatHaveItsWords) {
  index_.emplace(file_);
  const MessageId brief = post("about would");
  const MessageId lengthy = post("about would " + joined_by_spaces(Words(200, "more")));
  std::mt19937_64 random(1);
  for (int i = 0; i < 50; ++i) {
    Words words(2'000);
    std::ranges::generate(words, [&] { return std::to_string(10'000 + random() % 90'000); });
    post("would about " + joined_by_spaces(words));
  }
  update_index();
  for (const char* query : {"\"about would\"", "\"about wou\"*"}) {
    tracer_.start();
    EXPECT_THAT(find(query), ElementsAre(lengthy, brief)) << query;
    tracer_.stop();
    EXPECT_LT(message_lookups(), 20) << query;
  }
}

TEST_F(SearchIndexTest, DeletingAMessageThatIsNotInTheIndexNeedsNoPurge) {
  post("hello");
  const MessageId purged = harness_.send(ann_, bob_, "retracted after it was indexed");
  update_index();
  const MessageId skipped = harness_.send(ann_, bob_, "retracted before it was indexed");
  change(purged, MessageChange::retract);
  change(skipped, MessageChange::retract);
  update_index();
  purge();
  harness_.delete_messages(ann_, {purged, skipped});
  harness_.delete_messages(bob_, {purged, skipped});
  update_index();
  EXPECT_FALSE(index_->needs_purge());
}

TEST_F(SearchIndexTest, EditNeedsAPurgeOnlyIfItChangesTheWords) {
  const MessageId id = post("hello c++ world again");
  update_index();
  const auto needs_purge_after = [&](const Words& edits) {
    for (const std::string& text : edits) {
      change(id, MessageChange::edit, text);
      update_index();
    }
    const bool was_needed = index_->needs_purge();
    purge();
    return was_needed;
  };
  EXPECT_FALSE(needs_purge_after({"Hello, C++ world. Again!"}));
  EXPECT_TRUE(needs_purge_after({"hello c++ world"}));  // This edit only removes a word.
  EXPECT_FALSE(needs_purge_after({"Hello C++ World"}));
  EXPECT_TRUE(needs_purge_after({"world c++ hello"}));
  EXPECT_TRUE(needs_purge_after({"something else", "world c++ hello"}));
  EXPECT_THAT(find("\"world c++ hello\""), ElementsAre(id));
}

TEST_F(SearchIndexTest, TakesLessThanHalfTheSpaceOfTheText) {
  constexpr std::size_t kMessages = 2'000;
  constexpr std::size_t kBodyBytes = 200;
  index_.emplace(file_);
  std::mt19937_64 random(1);
  for (std::size_t i = 0; i < kMessages; ++i) {
    std::string body;
    while (body.size() < kBodyBytes) {
      const auto draw = random();
      body += "word" + std::to_string(draw % (1U << random() % 12)) + ' ';
    }
    post(body);
  }
  update_index();
  index_.reset();
  EXPECT_LT(index_file_bytes().size(), kMessages * kBodyBytes / 2);
}

TEST_F(SearchIndexTest, PurgeRewritesOneShardRegardlessOfRetractionCountAndIndexSize) {
  const std::vector<MessageId> oldest = post_many(400);
  update_index();
  change(oldest[0], MessageChange::retract);
  const std::int64_t in_small_index = steps_to_catch_up();
  post_many(4'000);
  update_index();
  for (std::size_t i = 1; i <= 20; ++i) {
    change(oldest[i], MessageChange::retract);
  }
  EXPECT_LT(steps_to_catch_up(), 2 * in_small_index);
}

TEST_F(SearchIndexTest, AccountDeletionLooksUpOnlyThatAccountsMessages) {
  constexpr int kOthers = 4'000;
  post_many(kOthers);
  constexpr int kReceived = 1'100;  // More messages than the index removes in one step.
  for (const int received : {1, kReceived}) {
    const testing::User leaver = harness_.create_account("leaver");
    for (int i = 0; i < received; ++i) {
      harness_.send(ann_, leaver, "1farewellword");
    }
    update_index();
    harness_.delete_account(leaver);
    harness_.sweep_all();
    steps_to_catch_up();
    EXPECT_EQ(message_lookups(), received);
    EXPECT_FALSE(index_file_bytes().contains("farewellword"));
  }
}

TEST_F(SearchIndexTest, DeletedFileIsNoLongerFoundByName) {
  const FileId file(
      harness_.apply_as<CreateFile>(ann_, FileMetadata{"1layoffs.xlsx", "", 0}).position.value());
  std::vector<MessageId> ids;
  for (int i = 0; i < 60; ++i) {  // More than one page of hits.
    const auto sent = harness_.apply_as<SendMessage>(ann_, "", AccountId(), "see this", room_, MessageId(),
                                                     std::vector{file});
    ids.insert(ids.begin(), sent.message.id);
  }
  EXPECT_EQ(find("1layoffs"), ids);
  ASSERT_TRUE(index_file_bytes().contains("layoffs"));
  ASSERT_EQ(harness_.apply_as<DeleteFile>(ann_, file).verdict, Verdict::done);
  EXPECT_THAT(find("1layoffs"), IsEmpty());
  EXPECT_EQ(find("see this"), ids);
  purge();
  EXPECT_FALSE(index_file_bytes().contains("layoffs"));
  EXPECT_EQ(find("see this"), ids);
  EXPECT_FALSE(index_->needs_purge()) << "each message must be reindexed only once";
}

}  // namespace
}  // namespace parley::chat
