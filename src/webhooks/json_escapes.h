// Repairs the escapes in a JSON text before the text is parsed. Thread-safe.
#pragma once

#include <string>

namespace parley::webhooks {

// JSON writes an emoji as two escapes, such as \ud83d\ude00. A program that truncates text can leave only one
// of them, which the JSON library rejects. This function replaces such an escape with that of U+FFFD.
void replace_unpaired_surrogates(std::string& json);

}  // namespace parley::webhooks
