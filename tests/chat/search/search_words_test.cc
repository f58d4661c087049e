// Tests how a search splits text into words, and which forms of a word it matches.
#include "chat/search/search_words.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "chat/model/text_normalization.h"
#include "chat/search/word_forms.h"
#include "tests/support/test_environment.h"

namespace parley::chat {
namespace {

TEST(SearchWords, MatchTheExamplesSharedWithTheWebApp) {
  std::ifstream examples(parley::testing::repository_root() / "tests/chat/search_words.tsv");
  int count = 0;
  for (std::string line; std::getline(examples, line);) {
    if (const std::size_t tab = line.find('\t'); tab != std::string::npos) {
      EXPECT_EQ(search_words(line.substr(0, tab)), line.substr(tab + 1));
      ++count;
    }
  }
  EXPECT_GT(count, 10);
}

TEST(WordForms, MatchTheExamplesSharedWithTheWebApp) {
  std::ifstream examples(parley::testing::repository_root() / "tests/chat/search_forms.tsv");
  int count = 0;
  for (std::string line; std::getline(examples, line);) {
    std::istringstream columns(line);
    std::string word;
    if (line.starts_with('#') || !std::getline(columns, word, '\t')) {
      continue;
    }
    for (const bool is_found : {true, false}) {
      std::string column;
      std::getline(columns, column, '\t');
      std::istringstream forms(column);
      for (std::string form; forms >> form; ++count) {
        EXPECT_EQ(word_forms(word).contains(form), is_found) << word << " and " << form;
      }
    }
  }
  EXPECT_GT(count, 50);
}

TEST(SearchWords, DoNotChangeTheStoredKeysOfDisplayNames) {
  EXPECT_EQ(check_display_name("Cœur™ Søren й C++ ١ ک 산")->key, "cœurtmsorenиc١ک\u1109\u1161\u11ab");
}

// Returns the words of `text` by the general Unicode rules. search_words() splits its input into pieces at
// spaces, and skips those rules for a piece that is plain ASCII. To prevent that, this function replaces the
// spaces with commas, and appends a non-ASCII dash. The text is then a single non-ASCII piece with the same
// words.
std::string words_by_general_rules(std::string text) {
  std::ranges::replace(text, ' ', ',');
  return search_words(text + ",—");
}

TEST(SearchWords, AsciiTextGivesTheSameWordsAsTheGeneralRules) {
  std::minstd_rand random(1);
  for (int round = 0; round < 5'000; ++round) {
    std::string text(random() % 12, ' ');
    for (char& c : text) {
      c = static_cast<char>(random() % 128);
    }
    ASSERT_EQ(search_words(text), words_by_general_rules(text)) << ::testing::PrintToString(text);
  }
}

TEST(SearchWords, MixedTextGivesTheSameWordsAsTheGeneralRules) {
  const std::vector<std::string> pieces = {
      " ", " ", " ",  "a", "C",      "Word",   "7",      "+",      "#",      ".",  "\n", "é",
      "и", "™", "会", "ไ", "\u0306", "\u0e48", "\u200b", "\u00ad", "\u3099", "ハ", "🇩",  "ß"};
  std::minstd_rand random(1);
  for (int round = 0; round < 5'000; ++round) {
    std::string text;
    for (std::size_t count = random() % 12; count > 0; --count) {
      text += pieces[random() % pieces.size()];
    }
    ASSERT_EQ(search_words(text), words_by_general_rules(text)) << ::testing::PrintToString(text);
  }
}

}  // namespace
}  // namespace parley::chat
