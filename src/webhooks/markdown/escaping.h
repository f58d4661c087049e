// Keeps literal text from acting as markup.
//
// Parley's Markdown has no general escape character: a backslash is usually ordinary text (docs/markdown.md).
// An invisible word joiner is therefore inserted next to characters that would be read as markup. Backticks
// are the exception, because a backtick next to a word joiner can still start or end code. A literal backtick
// is instead replaced by a character that looks the same. Word joiners and replaced backticks get in the way
// of someone who copies the text, so they are used only where the web app or the node might otherwise find
// markup.
#pragma once

#include <string>
#include <string_view>

#include "webhooks/markdown/marked_line.h"

namespace parley::webhooks {

// The character that replaces a literal backtick: "modifier letter grave accent", which looks the same.
inline constexpr std::string_view kBacktickSubstitute = "\u02cb";

// Checks quickly whether `line` may need escaping. `line` must consist only of literal text. If the result is
// false, escape_literals() would not change the line.
[[nodiscard]] bool may_need_escaping(std::string_view line);

// Returns the text of `line`, escaped so that no literal byte can start or end formatting, a named link or a
// mention. A URL in literal text normally stays unchanged, but escaping can insert a word joiner into the
// URL, for example after the "@" in "www.example.org/?user=@ann".
[[nodiscard]] std::string escape_literals(const MarkedLine& line);

}  // namespace parley::webhooks
