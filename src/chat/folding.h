// Text in any script: what may be a name, and what counts as the same. Never called by apply: the tables of
// Unicode differ between machines. All text is UTF-8. Owned by: nobody. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "chat/rooms.h"

namespace parley::chat {

// Without the blanks around it; may be empty. Refused: what is too long, breaks the line, or reorders its
// neighbours.
[[nodiscard]] base::Result<std::string> check_line(std::string_view text, std::string_view field,
                                                   std::size_t max_chars);
// Its key is the same whatever case, composition, width, blanks and invisible characters.
[[nodiscard]] base::Result<FoldedName> check_room_name(std::string_view text);
// May be empty. Its key is letters_of().
[[nodiscard]] base::Result<FoldedName> check_display_name(std::string_view text);
// Without the folders in front, and with _ for what would break or reorder a line.
[[nodiscard]] base::Result<std::string> check_file_name(std::string_view text);
// One emoji, in the same form from every keyboard.
[[nodiscard]] base::Result<std::string> check_emoji(std::string_view text);

// The letters, digits and pictographs of `text`, without case and accents. The state stores this result as
// the key of a display name, so it must stay the same for the same text. Message search uses search_words().
[[nodiscard]] std::string letters_of(std::string_view text);

}  // namespace parley::chat
