// Draws a QR code with block characters, two rows of squares in each line of text. Thread-safe.
#pragma once

#include <string>
#include <vector>

namespace parley::cli {

// Draws `text` as a QR code, and returns the lines to print. The block characters form the code's light
// squares, so the code is correct on a dark background. With `sets_colors`, each line selects white on black,
// so that the code is correct on a light terminal too. Returns no lines if `text` is too long for a QR code.
[[nodiscard]] std::vector<std::string> draw_qr_code(const std::string& text, bool sets_colors);

}  // namespace parley::cli
