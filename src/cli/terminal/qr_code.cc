#include "cli/terminal/qr_code.h"

#include <qrencode.h>

#include <array>
#include <memory>

namespace parley::cli {

std::vector<std::string> draw_qr_code(const std::string& text, bool sets_colors) {
  // The width of the light-colored margin around the QR code, in squares. The QR standard requires four
  // squares. This margin is narrower, so that the QR code fits a small terminal.
  constexpr int kMargin = 2;
  constexpr std::array kBlocks = {" ", "▄", "▀", "█"};
  // Selects colors 231 and 16 of the terminal's 256-color palette, which are pure white and pure black. A
  // terminal theme changes only colors 0 to 15, so the QR code looks the same in every theme.
  constexpr const char* kWhiteOnBlack = "\x1b[38;5;231;48;5;16m";
  const std::unique_ptr<QRcode, decltype(&::QRcode_free)> code(
      ::QRcode_encodeString8bit(text.c_str(), 0, QR_ECLEVEL_L), &::QRcode_free);
  if (!code) {
    return {};
  }
  const int width = code->width;
  const auto is_light = [&](int row, int column) {
    return row < 0 || row >= width || column < 0 || column >= width ||
           (code->data[row * width + column] & 1) == 0;
  };
  std::vector<std::string> lines;
  for (int row = -kMargin; row < width + kMargin; row += 2) {
    std::string line = sets_colors ? kWhiteOnBlack : "";
    for (int column = -kMargin; column < width + kMargin; ++column) {
      line += kBlocks.at((is_light(row, column) ? 2U : 0U) + (is_light(row + 1, column) ? 1U : 0U));
    }
    lines.push_back(line + (sets_colors ? "\x1b[0m" : ""));
  }
  return lines;
}

}  // namespace parley::cli
