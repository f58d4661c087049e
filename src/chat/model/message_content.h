// Rules about a message's content. The state machine uses them, and so does the code that keeps copies of
// messages outside of the state, such as the event ring.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/text/utf8.h"
#include "chat/model/room_types.h"

namespace parley::chat {

// Returns the part of `body` that a quote shows: at most 200 bytes, without cutting a UTF-8 character.
[[nodiscard]] inline std::string quote_text(const std::string& body) {
  constexpr std::size_t kQuoteBytes = 200;
  return std::string(base::prefix_of_whole_characters(body, kQuoteBytes));
}

// Returns the key by which reactions are compared: `emoji` without the variation selector U+FE0F, which some
// keyboards add and others omit. From state format 5 on, reactions with the same key are the same reaction.
[[nodiscard]] inline std::string reaction_key(std::string emoji) {
  constexpr std::string_view kSelector = "\xef\xb8\x8f";
  for (auto at = emoji.find(kSelector); at != std::string::npos; at = emoji.find(kSelector, at)) {
    emoji.erase(at, kSelector.size());
  }
  return emoji;
}

// Whether the change affects the message's body or its files.
[[nodiscard]] inline bool changes_content(MessageChange change) {
  return change != MessageChange::react && change != MessageChange::unreact && change != MessageChange::pin &&
         change != MessageChange::unpin;
}

}  // namespace parley::chat
