// Validates and normalizes Unicode text: room names, display names, file names and emoji. All input must be
// valid UTF-8.
//
// The state machine must never call these functions, because different nodes may have different versions of
// the Unicode tables.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "chat/model/room_types.h"

namespace parley::chat {

// Returns `text` without surrounding whitespace. The result may be empty. Refuses text that is too long, or
// that contains control characters, line breaks or bidirectional overrides.
[[nodiscard]] base::Result<std::string> check_line(std::string_view text, std::string_view field,
                                                   std::size_t max_chars);
// Validates a room name, removes any leading "#", and returns the name with the key by which names are
// compared. The key ignores differences in case, Unicode composition, character width and invisible
// characters, and treats a run of spaces as one space.
[[nodiscard]] base::Result<NormalizedName> check_room_name(std::string_view text);
// Validates a display name, which may be empty, and returns it with its display_name_key().
[[nodiscard]] base::Result<NormalizedName> check_display_name(std::string_view text);
// Strips any leading folders, and replaces control characters, line breaks and bidirectional overrides with
// "_". Refuses a name that is empty, too long, or only dots.
[[nodiscard]] base::Result<std::string> check_file_name(std::string_view text);
// Requires exactly one emoji. If the emoji is a single character, normalizes its variation selector, so that
// different keyboards produce the same bytes.
[[nodiscard]] base::Result<std::string> check_emoji(std::string_view text);

// Returns the letters, digits and pictographs of `text`, without case and accents. The state stores this
// result as the key of a display name, so it must stay the same for the same text. Message search has its own
// rules, in chat/search/search_words.h.
[[nodiscard]] std::string display_name_key(std::string_view text);

}  // namespace parley::chat
