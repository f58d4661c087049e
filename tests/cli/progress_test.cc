// Tests the formatting of the progress line.
#include "cli/terminal/progress.h"

#include <gtest/gtest.h>

namespace parley::cli {
namespace {

TEST(Progress, LineIsTruncatedToTerminalWidth) {
  EXPECT_EQ(format_progress_line("sending", 3, 80), "sending ... 3 s");
  EXPECT_EQ(format_progress_line("Gr\u00fc\u00dfe an Bob", 12, 14), "Gr\u00fc\u00df ... 12 s");
  EXPECT_EQ(format_progress_line("sending", 3, 5), " ... 3 s");
}

}  // namespace
}  // namespace parley::cli
