// Draws a QR code with block characters, two rows of squares in each line of text. Thread-safe.
#pragma once

#include <string>
#include <vector>

namespace parley::cli {

// The characters draw the light squares. With `sets_colors`, each line selects white on black, so the code
// looks the same on dark and light terminals. Without it, the code is correct on a dark background. Returns
// no lines if `text` is too long for a QR code.
[[nodiscard]] std::vector<std::string> draw_qr_code(const std::string& text, bool sets_colors);

}  // namespace parley::cli
