// Splits a text into the words that search compares. Messages and queries go through the same function.
//
// If you change which words search_words() returns, increase kIndexVersion in search_index.cc. Also make the
// same change in the web app's search_words.ts, which highlights the matches. The C++ and TypeScript versions
// are both tested against tests/chat/search_words.tsv. No replicated data depends on this file.
#pragma once

#include <string>
#include <string_view>

namespace parley::chat {

// Returns the words of the UTF-8 `text`, separated by single spaces, without case, accents and punctuation.
// In writing systems that put no spaces between words, such as Chinese, each character or syllable is a word.
// The only ASCII characters in a word are lowercase letters, digits, '+' and '#'.
[[nodiscard]] std::string search_words(std::string_view text);

}  // namespace parley::chat
