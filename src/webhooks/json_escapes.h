// Repairs the escapes in a JSON text before the text is parsed. Thread-safe.
#pragma once

#include <string>

namespace parley::webhooks {

// JSON can write an emoji as a surrogate pair of two escapes, such as \ud83d\ude00. A program that truncates
// text can leave only one of the two, which the JSON library rejects. This function replaces each such
// unpaired escape with \ufffd, the replacement character.
void replace_unpaired_surrogates(std::string& json);

}  // namespace parley::webhooks
