// Tests what `parley demo` draws: the strip chart, its marks, the node table, and the layout at different
// terminal sizes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "cli/demo/ack_times.h"
#include "cli/demo/dashboard.h"
#include "cli/demo/strip_chart.h"
#include "cli/demo/styled_line.h"

namespace parley::demo {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(StripChart, BarsGrowInEighthsOfARowAndZeroIsBlank) {
  EXPECT_THAT(draw_bars({0, 1, 4, 8, 9}, 8, 1), ElementsAre(" ▁▄██"));
  EXPECT_THAT(draw_bars({0, 1, 8, 9, 16}, 16, 2), ElementsAre("   ▁█", " ▁███"));
  EXPECT_THAT(draw_bars({1}, 1'000, 1), ElementsAre("▁")) << "a nonzero value is visible";
  EXPECT_THAT(draw_bars({}, 8, 1), ElementsAre(""));
}

TEST(StripChart, MarksAppearAtTheirColumn) {
  EXPECT_THAT(draw_marks({{2, "kill 3"}, {12, "back 3"}}, 22, 1), ElementsAre("  ▼ kill 3  ▼ back 3  "));
  EXPECT_THAT(draw_marks({{0, "kill 3"}, {4, "back 3"}}, 12, 2), ElementsAre("▼ kill 3    ", "    ▼ back 3"));
  EXPECT_THAT(draw_marks({{0, "kill 3"}, {4, "back 3"}}, 12, 1), ElementsAre("▼ ki▼ back 3"))
      << "the later mark wins when there is only one line";
  EXPECT_THAT(draw_marks({{10, "kill 3"}, {40, "cut 1"}}, 12, 1), ElementsAre("          ▼ "));
}

TEST(StripChart, TextIsCutByCharactersNotBytes) {
  EXPECT_EQ(display_width("▁▂─a"), 4);
  EXPECT_EQ(truncate_to("▁▂─a", 2), "▁▂");
  EXPECT_EQ(fit_to("▁", 3), "▁  ");
  EXPECT_EQ(render({{"▁▂▃", Style::good}, {"abc"}}, 4, false), "▁▂▃a");
  EXPECT_EQ(render({{"ab", Style::bad}, {"c"}}, 2, true), "\x1b[1;31mab\x1b[0m");
}

TEST(AckTimes, CountsOnlyCompletedColumns) {
  const Time begin{std::chrono::seconds(100)};
  AckTimes times;
  for (const int ms : {0, 10, 99, 100, 350, 399, 405}) {
    times.add(begin + milliseconds(ms));
  }
  EXPECT_THAT(times.columns(begin + milliseconds(410), 5), ElementsAre(0, 3, 1, 0, 2));
  EXPECT_EQ(times.count_since(begin + milliseconds(350)), 3);
}

TEST(AckTimes, LongestGapIncludesGapsAtBothEndsOfRange) {
  const Time begin{std::chrono::seconds(100)};
  AckTimes times;
  EXPECT_EQ(times.longest_gap(begin, begin + milliseconds(70)), milliseconds(70));
  for (const int ms : {0, 10, 210, 220}) {
    times.add(begin + milliseconds(ms));
  }
  EXPECT_EQ(times.longest_gap(begin + milliseconds(15), begin + milliseconds(230)), milliseconds(200));
  EXPECT_EQ(times.longest_gap(begin + milliseconds(15), begin + milliseconds(100)), milliseconds(90))
      << "the gap is still open";
  EXPECT_EQ(times.longest_gap(begin + milliseconds(215), begin + milliseconds(700)), milliseconds(480));
}

Dashboard example_dashboard() {
  Dashboard dashboard{.title = "Parley demo", .elapsed = std::chrono::seconds(65)};
  for (int node = 1; node <= kInitialNodes; ++node) {
    dashboard.rows.push_back(
        {.node = node, .web_app_url = "http://127.0.0.1:808" + std::to_string(node) + "/"});
  }
  dashboard.rows[0].state = ProcessState::killed;
  dashboard.rows[1].status =
      NodeStatus{.role = Role::leader, .term = 4, .commit_index = 12'345, .applied_index = 12'344};
  dashboard.rows[1].is_leader = true;
  dashboard.rows[2].state = ProcessState::cut_off;
  dashboard.rows[2].status = NodeStatus{.role = Role::leader, .term = 3};
  dashboard.columns = std::vector<std::uint32_t>(76, 10);
  dashboard.columns[70] = 0;
  dashboard.newest_column = 1'000;
  dashboard.marks = {{.column = 994, .text = "kill 1", .is_fault = true}};
  dashboard.counts = {.sent = 1'234'567, .acknowledged = 1'234'560, .pending = 7};
  dashboard.timeline = {
      {.elapsed = milliseconds(61'000), .text = "killed node 1", .longest_gap = milliseconds(38)}};
  dashboard.last_message = "ann: \x1b[2Jhello";
  return dashboard;
}

std::string text_of(const std::vector<StyledLine>& lines) {
  std::string text;
  for (const StyledLine& line : lines) {
    text += plain_text(line) + "\n";
  }
  return text;
}

TEST(DemoDashboard, ShowsNodesGapAndCounts) {
  const std::string text = text_of(lay_out(example_dashboard(), {.columns = 80, .rows = 24}));
  EXPECT_THAT(text, HasSubstr("1    killed   -"));
  EXPECT_THAT(text, HasSubstr("2    running  LEADER        4     12,345     12,344"));
  EXPECT_THAT(text, HasSubstr("3    cut off  (leader)      3"))
      << "the isolated node wrongly believes that it is the leader";
  EXPECT_THAT(text, HasSubstr("──·─────")) << "the gap is drawn on the baseline";
  EXPECT_THAT(text, HasSubstr("▼ kill"));
  EXPECT_THAT(text, HasSubstr("sent 1,234,567   acknowledged 1,234,560"));
  EXPECT_THAT(text, HasSubstr("01:01  killed node 1: no write acknowledged for 38 ms"));
  EXPECT_THAT(text, HasSubstr("kill the leader"));
  EXPECT_THAT(text, HasSubstr("ann: \\x1b[2Jhello")) << "escape sequences in messages are not interpreted";
}

TEST(DemoDashboard, FitsEveryTerminal) {
  for (const std::size_t columns : {20U, 40U, 79U, 80U, 200U}) {
    for (const std::size_t rows : {5U, 20U, 24U, 60U}) {
      const auto lines = lay_out(example_dashboard(), {.columns = columns, .rows = rows});
      EXPECT_LE(lines.size(), rows);
      for (const StyledLine& line : lines) {
        EXPECT_LE(display_width(render(line, columns, false)), columns);
      }
    }
  }
}

TEST(DemoDashboard, LabelsLearnersAndJoiningNodes) {
  Dashboard dashboard = example_dashboard();
  dashboard.rows[0].membership = Membership::learner;
  dashboard.rows[3].membership = Membership::joining;
  dashboard.rows[4].membership = Membership::learner;
  dashboard.rows[4].status = NodeStatus{.term = 4, .commit_index = 7, .applied_index = 7};
  const std::string text = text_of(lay_out(dashboard, {.columns = 80, .rows = 24}));
  EXPECT_THAT(text, HasSubstr("1    killed   -  "));
  EXPECT_THAT(text, HasSubstr("4    running  joining       - "));
  EXPECT_THAT(text, HasSubstr("5    running  learner       4 "));
  EXPECT_THAT(format_summary_line(dashboard), HasSubstr("4:running(joining) 5:running(learner)"));
}

// Each added node gets a row in the dashboard's table. The lines above that row and the key help at the
// bottom keep their positions. The chart moves down and keeps its height.
TEST(DemoDashboard, AddingNodeKeepsRestOfLayoutStable) {
  const auto before = lay_out(example_dashboard(), {.columns = 80, .rows = 24});
  Dashboard dashboard = example_dashboard();
  for (const int node : {6, 7}) {
    dashboard.rows.push_back({.node = node, .web_app_url = "http://127.0.0.1:8090/"});
    const auto after = lay_out(dashboard, {.columns = 80, .rows = 24});
    ASSERT_EQ(after.size(), before.size());
    const auto added = static_cast<std::size_t>(node - kInitialNodes);
    for (std::size_t line = 0; line < before.size(); ++line) {
      const std::string text = plain_text(before[line]);
      if (line < 8 || text.starts_with("  l  kill") || text.starts_with("  b  bring")) {
        EXPECT_EQ(plain_text(after[line]), text);
      } else if (text.contains("sent ") || text.contains("─")) {
        EXPECT_EQ(plain_text(after[line + added]), text);
      }
    }
  }
}

TEST(DemoDashboard, SummaryLineShowsNodeStates) {
  EXPECT_THAT(format_summary_line(example_dashboard()), HasSubstr("1:killed 2:running(leader) 3:cut off"));
}

}  // namespace
}  // namespace parley::demo
