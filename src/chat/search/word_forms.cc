#include "chat/search/word_forms.h"

#include <libstemmer.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/ensure.h"

namespace parley::chat {
namespace {

// The minimum length of a word from which an ending is removed. The remaining root may be a single letter, as
// "t" in "ties".
constexpr std::size_t kMinWordLetters = 2;
// The minimum length of a word for ends_in_double_letter() and is_plural_of_word_in_s().
constexpr std::size_t kMinLettersForSpellingRules = 3;

struct Ending {
  std::string_view letters;
  bool may_double = false;  // The ending can double the root's last letter, as in "planned".
};
constexpr auto kEndings = std::to_array<Ending>({{""},
                                                 {"e"},
                                                 {"s"},
                                                 {"es"},
                                                 {"y"},
                                                 {"ie"},
                                                 {"ies"},
                                                 {"ied"},
                                                 {"ying"},
                                                 {"ed", true},
                                                 {"ing", true},
                                                 {"ings", true}});

bool ends_in_double_letter(std::string_view word) {
  return word.size() >= kMinLettersForSpellingRules && word.back() == word[word.size() - 2];
}

// Snowball's stemmer for English.
class EnglishStemmer {
 public:
  EnglishStemmer() { base::ensure(stemmer_ != nullptr, "libstemmer must support English"); }

  std::string stem(std::string_view word) {
    const sb_symbol* const letters = sb_stemmer_stem(
        stemmer_.get(), reinterpret_cast<const sb_symbol*>(word.data()), static_cast<int>(word.size()));
    base::ensure(letters != nullptr, "libstemmer must have enough memory for a word");
    std::string result(letters, letters + sb_stemmer_length(stemmer_.get()));
    // Shorten a stem such as "add" to "ad". Snowball 2 reduces "added" to "ad" but leaves "add" unchanged, so
    // the two words would not match otherwise.
    if (result.size() == 3 && ends_in_double_letter(result)) {
      result.pop_back();
    }
    return result;
  }

 private:
  std::unique_ptr<sb_stemmer, decltype(&sb_stemmer_delete)> stemmer_{sb_stemmer_new("english", nullptr),
                                                                     &sb_stemmer_delete};
};

// Removes each of kEndings from `word`, and returns the possible roots: "plann" and "plan" for "planned".
std::set<std::string> possible_roots(std::string_view word) {
  std::set<std::string> roots;
  for (const Ending& ending : kEndings) {
    if (word.size() >= kMinWordLetters && word.size() > ending.letters.size() &&
        word.ends_with(ending.letters)) {
      const std::string_view root = word.substr(0, word.size() - ending.letters.size());
      roots.emplace(root);
      if (ending.may_double && ends_in_double_letter(root)) {
        roots.emplace(root.substr(0, root.size() - 1));
      }
    }
  }
  return roots;
}

// Whether `singular` ends in "s" and `plural` is that word plus "es", as in "buses". Snowball can mistake the
// final "s" of such a singular for a plural ending, and then gives the two words different stems.
bool is_plural_of_word_in_s(std::string_view plural, std::string_view singular) {
  return singular.size() >= kMinLettersForSpellingRules && singular.ends_with('s') &&
         plural.starts_with(singular) && plural.substr(singular.size()) == "es";
}

}  // namespace

// To find the other forms, this strips each possible ending from `word`, and appends each of kEndings to the
// resulting roots. It keeps the combinations to which the Snowball stemmer gives the same stem as to `word`.
// Comparing stems excludes unrelated words, such as "news" for "new". Using only kEndings excludes words that
// share a stem but not a meaning, such as "universe" and "university".
std::set<std::string> word_forms(std::string_view word) {
  std::set<std::string> forms = {std::string(word)};
  if (!std::ranges::all_of(word, [](char c) { return c >= 'a' && c <= 'z'; })) {
    return forms;
  }
  EnglishStemmer stemmer;
  const std::string stem = stemmer.stem(word);
  const auto consider = [&](std::string form) {
    if (stemmer.stem(form) == stem || is_plural_of_word_in_s(form, word) ||
        is_plural_of_word_in_s(word, form)) {
      forms.insert(std::move(form));
    }
  };
  for (const std::string& root : possible_roots(word)) {
    for (const Ending& ending : kEndings) {
      consider(std::string(root).append(ending.letters));
      if (ending.may_double) {
        consider((root + root.back()).append(ending.letters));
      }
    }
  }
  return forms;
}

}  // namespace parley::chat
