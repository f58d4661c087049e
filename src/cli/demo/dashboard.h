// Dashboard is a plain value with everything that one frame of the demo's screen shows. The functions here
// lay it out as styled lines, and do not access the terminal.
//
// From top to bottom, the screen shows a title, a table of the nodes, a status line (the *banner*), a
// scrolling bar chart of acknowledged writes, the counts of writes, a list of events such as faults (the
// *timeline*), and the keys that the user can press. A *mark* is a short label above the chart's bars that
// shows when an event happened.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/local_cluster.h"
#include "cli/demo/status_poller.h"
#include "cli/demo/styled_line.h"
#include "cli/demo/voter_tracker.h"
#include "cli/demo/write_history.h"

namespace parley::demo {

struct NodeRow {
  int node = 0;
  ProcessState state = ProcessState::running;
  Membership membership = Membership::voter;
  std::optional<NodeStatus> status;
  std::string web_app_url;
  bool is_leader = false;
  bool is_selected = false;
};

struct ChartMark {
  std::int64_t column = 0;  // The number of a chart column. See column_of() in ack_times.h.
  std::string text;
  bool is_fault = false;
};

struct TimelineLine {
  std::chrono::milliseconds elapsed{};  // The time from the start of the demo to the event.
  std::string text;
  // If the event is a fault, the longest time around that fault during which no write was acknowledged.
  std::optional<std::chrono::milliseconds> longest_gap;
};

struct Dashboard {
  std::string title;
  std::chrono::seconds elapsed{};
  std::vector<NodeRow> rows;
  std::vector<std::uint32_t> columns;  // Acknowledged writes per chart column, oldest first.
  // The number of the chart column that the last element of `columns` belongs to. See column_of() in
  // ack_times.h.
  std::int64_t newest_column = 0;
  std::uint32_t expected_per_column = 10;  // The expected count per column while there is no fault.
  std::vector<ChartMark> marks;
  WriteCounts counts;
  std::size_t acks_last_second = 0;
  std::string last_message;
  std::vector<TimelineLine> timeline;  // Oldest first.
  std::string banner;                  // The status line below the table of nodes. May be empty.
  bool is_banner_warning = false;
  std::string hint;  // Shown instead of the list of keys, unless it is empty.
};

struct ScreenSize {
  std::size_t columns = 80;
  std::size_t rows = 24;
};

// Returns how many columns of the chart fit on the screen.
[[nodiscard]] std::size_t chart_width(const ScreenSize& size);

// Returns the lines of the screen, at most `size.rows` of them. The lines contain no line breaks.
[[nodiscard]] std::vector<StyledLine> lay_out(const Dashboard& dashboard, const ScreenSize& size);

// Returns a one-line summary, for output that is not a terminal.
[[nodiscard]] std::string format_summary_line(const Dashboard& dashboard);

// Formats a number as "1,234,567".
[[nodiscard]] std::string format_thousands(std::uint64_t number);
[[nodiscard]] std::string format_minutes_seconds(std::chrono::milliseconds elapsed);  // For example "01:05".
[[nodiscard]] std::string format_timeline_line(const TimelineLine& line);

}  // namespace parley::demo
