// Opens a page in the user's browser. Used only on the main thread.
#pragma once

#include <string>

namespace parley::cli {

// Runs xdg-open with its output discarded. Returns false if there is no display, or if xdg-open is missing or
// fails.
bool open_in_browser(std::string url);

}  // namespace parley::cli
