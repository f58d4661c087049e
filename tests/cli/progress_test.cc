// Tests the formatting of the progress line.
#include "cli/terminal/progress.h"

#include <gtest/gtest.h>

#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

TEST(Progress, LineIsTruncatedToTerminalWidth) {
  EXPECT_EQ(format_progress_line("sending", 3, 80), "sending ... 3 s");
  EXPECT_EQ(format_progress_line("Gr\u00fc\u00dfe an Bob", 12, 14), "Gr\u00fc\u00df ... 12 s");
  EXPECT_EQ(format_progress_line("sending", 3, 5), " ... 3 s");
}

TEST(Progress, TruncatedRetryLineStillSaysThatTheCommandRetries) {
  const std::string line = "127.0.0.1:7700: This node cannot reach a leader; outcome unknown, retrying";
  EXPECT_EQ(format_progress_line(line, 3, 60), "127.0.0.1:7700: This ...; outcome unknown, retrying ... 3 s");
  EXPECT_EQ(format_progress_line(line, 3, 24), "127.0.0.1:7700: ... 3 s");
}

TEST(Progress, RetryLineNamesTheServerOnce) {
  const std::string server = "127.0.0.1:7700";
  EXPECT_EQ(describe_retry(server, base::refused(base::Code::unavailable, "NO_CONNECTION",
                                                 "cannot connect to " + server)),
            "cannot connect to 127.0.0.1:7700; retrying");
  EXPECT_EQ(describe_retry(server, base::refused(base::Code::unavailable, "NO_LEADER", "No leader.")),
            "127.0.0.1:7700: No leader; retrying");
}

}  // namespace
}  // namespace parley::cli
