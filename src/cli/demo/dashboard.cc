#include "cli/demo/dashboard.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text/terminal_escaping.h"
#include "cli/demo/action_runner.h"
#include "cli/demo/strip_chart.h"

namespace parley::demo {
namespace {

constexpr std::size_t kMargin = 2;
constexpr std::size_t kMaxChartColumns = 100;
constexpr std::size_t kMaxChartRows = 6;
// The chart's bars and the list of events (`Dashboard::timeline`) grow with the screen's height. Blank lines
// between the screen's blocks are added only if these two parts still get this many rows together.
constexpr std::size_t kMinFlexibleRows = 4;

Style style_of(ProcessState state) {
  switch (state) {
    case ProcessState::running:
      return Style::good;
    case ProcessState::stopping:
    case ProcessState::stopped:
    case ProcessState::frozen:
    case ProcessState::cut_off:
      return Style::warn;
    default:
      return Style::bad;
  }
}

// Returns the text of a node's role column. A frozen or killed node has no status and shows "-". A node that
// was cut off may still claim to be the leader of an old term, and shows "(leader)".
std::string role_label(const NodeRow& row) {
  if (row.status && row.status->role == Role::leader) {
    return row.is_leader ? "LEADER" : "(leader)";
  }
  if (row.state == ProcessState::running && row.membership != Membership::voter) {
    return row.membership == Membership::learner ? "learner" : "joining";
  }
  return !row.status ? "-" : row.status->role == Role::candidate ? "candidate" : "follower";
}

StyledLine node_line(const NodeRow& row) {
  StyledLine line = {{row.is_selected ? "> " : "  ", Style::accent},
                     {fmt::format("{:<5}", row.node), Style::bold},
                     {fmt::format("{:<9}", to_string(row.state)), style_of(row.state)}};
  const std::string role = role_label(row);
  const Style role_style = row.is_leader                         ? Style::bold
                           : role == "-"                         ? Style::dim
                           : row.membership == Membership::voter ? Style::plain
                                                                 : Style::warn;
  line.push_back({fmt::format("{:<10}", role), role_style});
  if (!row.status) {
    line.push_back({fmt::format("{:>5}{:>11}{:>11}   ", "-", "-", "-"), Style::dim});
  } else {
    line.push_back(
        {fmt::format("{:>5}{:>11}{:>11}   ", row.status->term, format_thousands(row.status->commit_index),
                     format_thousands(row.status->applied_index)),
         Style::plain});
  }
  line.push_back({row.web_app_url, row.state == ProcessState::running ? Style::accent : Style::dim});
  return line;
}

// Returns a line of `width` columns with `left` at its left end and `right` at its right end.
std::string justify(std::size_t width, const std::string& left, const std::string& right) {
  const std::size_t used = display_width(left) + display_width(right);
  return left + std::string(width > used ? width - used : 1, ' ') + right;
}

void add_table(const Dashboard& dashboard, std::vector<StyledLine>& lines) {
  lines.push_back({{fmt::format("  {:<5}{:<9}{:<10}{:>5}{:>11}{:>11}   {}", "node", "state", "role", "term",
                                "commit", "applied", "web app"),
                    Style::dim}});
  for (const NodeRow& row : dashboard.rows) {
    lines.push_back(node_line(row));
  }
}

// Returns the line below the chart's bars. It is dotted and red in the columns without any acknowledgement.
StyledLine chart_baseline(const std::vector<std::uint32_t>& columns) {
  StyledLine line = {{std::string(kMargin, ' ')}};
  for (const std::uint32_t count : columns) {
    const Style style = count == 0 ? Style::bad : Style::dim;
    const char* const text = count == 0 ? "·" : "─";
    if (line.size() > 1 && line.back().style == style) {
      line.back().text += text;
    } else {
      line.push_back({text, style});
    }
  }
  return line;
}

void add_chart(const Dashboard& dashboard, std::size_t width, std::size_t rows, std::size_t mark_rows,
               std::vector<StyledLine>& lines) {
  const std::string margin(kMargin, ' ');
  std::vector<Mark> marks;
  const std::int64_t first =
      dashboard.newest_column - static_cast<std::int64_t>(dashboard.columns.size()) + 1;
  for (const ChartMark& mark : dashboard.marks) {
    if (mark.column >= first) {
      marks.push_back({.column = static_cast<std::size_t>(mark.column - first), .text = mark.text});
    }
  }
  const std::uint32_t highest = dashboard.columns.empty() ? 0 : *std::ranges::max_element(dashboard.columns);
  const std::uint32_t top = std::max(dashboard.expected_per_column * 3 / 2, std::max(highest, 1U));
  lines.push_back({{margin + justify(width, "acknowledged writes per 100 ms",
                                     fmt::format("{}/s", dashboard.acks_last_second)),
                    Style::dim}});
  for (const std::string& row : draw_marks(marks, width, mark_rows)) {
    lines.push_back({{margin + row, Style::warn}});
  }
  for (const std::string& row : draw_bars(dashboard.columns, top, rows)) {
    lines.push_back({{margin}, {row, Style::good}});
  }
  lines.push_back(chart_baseline(dashboard.columns));
  lines.push_back({{margin + draw_time_axis(width), Style::dim}});
}

void add_counts(const Dashboard& dashboard, std::vector<StyledLine>& lines) {
  const WriteCounts& counts = dashboard.counts;
  lines.push_back(
      {{fmt::format("  sent {}   acknowledged {}   delivered {}", format_thousands(counts.sent),
                    format_thousands(counts.acknowledged), format_thousands(counts.delivered)),
        Style::bold},
       {fmt::format("   waiting {}", counts.pending), counts.pending > 4 ? Style::warn : Style::plain}});
  lines.push_back({{fmt::format("  refused {}   unknown at first {}", counts.refused, counts.resolved)},
                   {"   " + base::escape_line(dashboard.last_message), Style::dim}});
}

// Appends the dashboard's bottom lines: `dashboard.hint` if there is one, and otherwise the list of keys in
// as many columns as fit into `width`.
void add_keys(const Dashboard& dashboard, std::size_t width, std::vector<StyledLine>& lines) {
  if (!dashboard.hint.empty()) {
    lines.push_back({{"  " + dashboard.hint, Style::accent}});
    return;
  }
  constexpr std::size_t kCell = 20;
  std::vector<std::pair<std::string, std::string>> keys;
  for (const char key : std::string_view("lkfcbwas")) {
    keys.emplace_back(std::string(1, key), name_of(*action_for_key(key)));
  }
  keys.emplace_back(fmt::format("1-{}", dashboard.rows.size()), "select a node");
  keys.emplace_back("q", name_of(Action::quit));
  const std::size_t keys_per_line = std::max<std::size_t>(width / kCell, 1);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (i % keys_per_line == 0) {
      lines.push_back({{" "}});
    }
    const auto& [key, label] = keys[i];
    lines.back().push_back({fmt::format(" {} ", key), Style::key});
    lines.back().push_back({fmt::format(" {:<{}}", label, kCell - 3 - key.size())});
  }
}

}  // namespace

std::string format_thousands(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > 3;) {
    at -= 3;
    text.insert(at, ",");
  }
  return text;
}

std::string format_minutes_seconds(std::chrono::milliseconds elapsed) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(elapsed).count();
  return fmt::format("{:02}:{:02}", seconds / 60, seconds % 60);
}

std::string format_timeline_line(const TimelineLine& line) {
  std::string text = fmt::format("{}  {}", format_minutes_seconds(line.elapsed), line.text);
  if (line.longest_gap) {
    text += fmt::format(": no write acknowledged for {} ms", line.longest_gap->count());
  }
  return text;
}

std::size_t chart_width(const ScreenSize& size) {
  return std::clamp<std::size_t>(size.columns > 2 * kMargin ? size.columns - 2 * kMargin : 1, 1,
                                 kMaxChartColumns);
}

std::vector<StyledLine> lay_out(const Dashboard& dashboard, const ScreenSize& size) {
  const std::size_t width = chart_width(size);
  std::vector<StyledLine> keys;
  add_keys(dashboard, size.columns, keys);
  std::vector<StyledLine> lines;
  lines.push_back({{justify(std::min(size.columns, width + 2 * kMargin), "  " + dashboard.title,
                            format_minutes_seconds(dashboard.elapsed) + "  "),
                    Style::bold}});
  // `fixed` counts the rows that do not depend on the screen's height. The terms of the sum are: the title,
  // the table's header and the banner (3); one row per node; the chart's heading, first row of marks,
  // baseline and time axis (4); the counts of writes (2); and the keys. Most of the remaining rows go to the
  // chart's bars, which show the acknowledged writes, and to the list of events below the counts
  // (`dashboard.timeline`).
  const std::size_t fixed = 3 + dashboard.rows.size() + 4 + 2 + keys.size();
  std::size_t flexible_rows = size.rows > fixed ? size.rows - fixed : 0;
  // If rows are scarce, drop the blank lines between the blocks first, starting from the bottom. When a new
  // node takes one more row in the table, the lowest blank line is thus the first to go, and the upper blocks
  // stay in place.
  const std::size_t blanks =
      std::min<std::size_t>(flexible_rows > kMinFlexibleRows ? flexible_rows - kMinFlexibleRows : 0, 3);
  flexible_rows -= blanks;
  lines.resize(lines.size() + (blanks >= 1 ? 1 : 0));
  add_table(dashboard, lines);
  lines.push_back({{"  " + dashboard.banner, dashboard.is_banner_warning ? Style::bad : Style::accent}});
  const std::size_t mark_rows = flexible_rows >= 8 ? 2 : 1;
  const std::size_t bar_rows = std::clamp<std::size_t>(flexible_rows / 2, 1, kMaxChartRows);
  add_chart(dashboard, width, bar_rows, mark_rows, lines);
  add_counts(dashboard, lines);
  lines.resize(lines.size() + (blanks >= 2 ? 1 : 0));
  const std::size_t used = bar_rows + mark_rows - 1;
  const std::size_t timeline_rows = flexible_rows > used ? flexible_rows - used : 0;
  const std::size_t shown_events = std::min(timeline_rows, dashboard.timeline.size());
  for (std::size_t i = dashboard.timeline.size() - shown_events; i < dashboard.timeline.size(); ++i) {
    lines.push_back({{"  " + base::escape_line(format_timeline_line(dashboard.timeline[i]))}});
  }
  lines.resize(lines.size() + (timeline_rows - shown_events) + (blanks >= 3 ? 1 : 0));
  std::ranges::copy(keys, std::back_inserter(lines));
  if (lines.size() > size.rows) {
    lines.resize(size.rows);
  }
  return lines;
}

std::string format_summary_line(const Dashboard& dashboard) {
  std::string line = fmt::format("{}  {:>4}/s acknowledged, {} total, waiting {};",
                                 format_minutes_seconds(dashboard.elapsed), dashboard.acks_last_second,
                                 dashboard.counts.acknowledged, dashboard.counts.pending);
  for (const NodeRow& row : dashboard.rows) {
    const std::string role = row.is_leader ? "leader" : role_label(row);
    const bool shows_role =
        row.is_leader || (row.state == ProcessState::running && row.membership != Membership::voter);
    line += fmt::format(" {}:{}{}", row.node, to_string(row.state), shows_role ? "(" + role + ")" : "");
  }
  return line;
}

}  // namespace parley::demo
