// Text as people's programs save it, made the text that they wrote: without the byte-order mark, its lines
// ended by
// \n, and in UTF-8 where it was UTF-16 with a mark (Notepad's "Unicode", PowerShell's files). Owned by:
// nobody. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace parley::base {

inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// What is neither UTF-8 nor such UTF-16 stays as it is: whoever checks it refuses it.
[[nodiscard]] std::string plain_text(std::string_view bytes);

}  // namespace parley::base
