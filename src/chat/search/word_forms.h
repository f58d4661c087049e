// Lists the English plural and verb forms of a word, so that a search for "release" also finds "releases".
//
// The query is expanded, and the index stores words as they were written. Stemming therefore adds nothing to
// the cost of a message or to the size of the index, and a change to these rules needs no rebuild. The web
// app highlights the same forms, and both are tested against tests/chat/search_forms.tsv. Thread-safe.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace parley::chat {

// Returns `word`, which must come from search_words(), and its other forms. Some of the forms may not exist
// in English. A word that has characters other than ASCII letters has no other forms.
[[nodiscard]] std::set<std::string> word_forms(std::string_view word);

}  // namespace parley::chat
