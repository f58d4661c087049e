// Prints lines for the user. Messages, trace files and other processes can supply any text, so these
// functions replace control characters, bidirectional overrides and some invisible characters with visible
// escapes (see base::escape_line()).
#pragma once

#include <string_view>

namespace parley::lab {

// Prints one line to standard output, and flushes it so that a program at the end of a pipe sees it at once.
void print_line(std::string_view text);
// Prints one line to standard error, after the program's name.
void print_error(std::string_view text);

}  // namespace parley::lab
