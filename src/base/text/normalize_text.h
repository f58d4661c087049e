// Normalizes text that was saved by an editor or a shell on any operating system.
#pragma once

#include <string>
#include <string_view>

namespace parley::base {

inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// Removes the byte order mark and converts all line endings to \n. UTF-16 with a byte order mark, as
// Notepad's "Unicode" format and PowerShell write it, is converted to UTF-8. Invalid encodings are not
// repaired, so that the caller's validation can reject them.
[[nodiscard]] std::string normalize_text(std::string_view bytes);

}  // namespace parley::base
