// Opens a page in the user's browser. Used only on the main thread.
#pragma once

#include <string>

namespace parley::cli {

// Starts xdg-open with its output discarded, and waits up to about 1.5 seconds for it to exit. Returns false
// if there is no display, if xdg-open cannot be started, or if it fails within that time. If xdg-open is
// still running after that time, the function leaves it running and returns true, so a later failure is not
// reported.
bool open_in_browser(std::string url);

}  // namespace parley::cli
