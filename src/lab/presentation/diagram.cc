#include "lab/presentation/diagram.h"

#include <fmt/format.h>

#include <algorithm>

#include "lab/presentation/diagram_layout.h"
#include "lab/presentation/diagram_style.h"
#include "lab/presentation/narration.h"
#include "lab/presentation/phrases.h"
#include "lab/presentation/svg_shapes.h"
#include "lab/presentation/text_layout.h"

namespace parley::lab {
namespace {

constexpr int kLaneNamesHeight = 34;
constexpr int kLegendHeight = 116;
// The font size, width and number of lines with which the heading is wrapped. The size is larger than the
// heading's real one, because bold text is wider.
constexpr TextFrame kHeadingFrame{17, kDiagramWidth - 16, 3};

std::string draw_lane_names() {
  std::string svg;
  for (std::size_t lane = 0; lane < kLaneCount; ++lane) {
    const Node node = node_in_lane(lane);
    const int x = lane_x(lane);
    svg += fmt::format("<g class=\"lane-name{}\">{}{}</g>\n",
                       std::holds_alternative<ServerId>(node) ? " server" : "",
                       svg_rect("", {x - 34, 6, x + 34, 28}, 11),
                       svg_centered_text("", {x, 21}, capitalized_phrase(node_phrase(node))));
  }
  return svg;
}

std::string draw_lanes(const DiagramLayout& layout, VerticalRange range) {
  std::string svg;
  for (std::size_t lane = 0; lane < kLaneCount; ++lane) {
    int y = range.top;
    const auto draw_until = [&](std::string_view css_class, int until) {
      until = std::min(until, range.bottom);
      if (until <= y) {
        return;
      }
      svg += svg_line(css_class, {lane_x(lane), y}, {lane_x(lane), until});
      y = until;
    };
    for (const Downtime& downtime : layout.downtimes) {
      if (downtime.lane != lane) {
        continue;
      }
      draw_until("lane", downtime.top);
      draw_until("downtime", downtime.bottom);
    }
    draw_until("lane", range.bottom);
  }
  return svg + "\n";
}

std::string draw_caption(const StepLayout& step, std::size_t number) {
  std::string svg =
      R"(<g class="caption">)" + svg_rect("", {0, step.top, kDiagramWidth, step.caption_bottom});
  svg += fmt::format(R"(<circle cx="14" cy="{}" r="9"/>)", step.top + 13);
  svg += svg_centered_text("number", {14, step.top + 17}, std::to_string(number));
  int baseline = step.top + 17;
  for (const std::string& line : step.caption) {
    svg += svg_text("", {kStepNumberWidth, baseline}, line);
    baseline += kCaptionLineHeight;
  }
  return svg + "</g>\n";
}

std::string draw_step(const DiagramLayout& layout, std::size_t index) {
  const StepLayout& step = layout.steps[index];
  const VerticalRange range{step.caption_bottom, step.bottom};
  std::string svg;
  for (const PartitionSpan& partition : layout.partitions) {
    svg += svg_partition(partition, range);
  }
  svg += draw_lanes(layout, range);
  for (const Burst& burst : step.bursts) {
    svg += svg_burst(burst);
  }
  for (const Arrow& arrow : layout.arrows) {
    svg += svg_arrow(arrow, range);
  }
  for (const ViolationMark& mark : step.marks) {
    svg += svg_violation_mark(mark);
  }
  svg += draw_caption(step, index + 1);
  for (const Label& label : step.labels) {
    svg += svg_label(label);
  }
  return svg;
}

std::string draw_legend() {
  std::string svg;
  int entry = 0;
  // Adds one entry to the legend: a sample shape, followed by its meaning. `draw_sample` returns the SVG of
  // that shape within the box that it receives.
  const auto add = [&](std::string_view meaning, const auto& draw_sample) {
    const Point corner{10 + entry % 2 * 180, 10 + entry / 2 * 19};
    svg += draw_sample(Box{corner.x, corner.y, corner.x + 26, corner.y + 12});
    svg += svg_text("soft", {corner.x + 33, corner.y + 10}, meaning) + "\n";
    ++entry;
  };
  const auto arrow = [](bool is_reply, bool is_lost) {
    return [=](const Box& box) {
      return svg_arrow({{box.left, box.top + 4}, {box.right - 2, box.top + 8}, is_reply, is_lost},
                       {box.top, box.bottom});
    };
  };
  const auto label = [](LabelKind kind) { return [=](const Box& box) { return svg_label({kind, box}); }; };
  add("message", arrow(false, false));
  add("stored on a server", label(LabelKind::stored));
  add("reply", arrow(true, false));
  add("acknowledged to the user", label(LabelKind::acknowledged));
  add("lost in the network", arrow(false, true));
  add("discarded by a server", label(LabelKind::discarded));
  add("the server is down", [](const Box& box) {
    return svg_line("downtime", {box.left + 13, box.top - 2}, {box.left + 13, box.bottom + 2});
  });
  add("sides of a partition", [](const Box& box) {
    const int middle = box.left + 13;
    return svg_rect("side-0", {box.left, box.top, middle, box.bottom}) +
           svg_rect("side-1", {middle, box.top, box.right, box.bottom}) +
           svg_line("wall", {middle, box.top - 2}, {middle, box.bottom + 2});
  });
  return svg + svg_text("soft", {10, 102}, "Time runs downwards, not to scale. Heartbeats are hidden.") +
         "\n";
}

std::string translated(int y, std::string_view content) {
  return fmt::format("<g transform=\"translate(0 {})\">\n{}</g>\n", y, content);
}

std::string svg_part(VerticalRange range, std::string_view content) {
  return fmt::format(
      R"(<svg xmlns="http://www.w3.org/2000/svg" class="diagram" viewBox="0 {} {} {}">{}</svg>)", range.top,
      kDiagramWidth, range.bottom - range.top, content);
}

// Returns the whole narration, for readers who cannot see the picture.
std::string describe_run(const Schedule& schedule, const RunRecord& record) {
  std::string description;
  std::size_t number = 0;
  for (const StepNarration& step : narrate(schedule, record)) {
    description += escape_xml(fmt::format("Step {}: {} {}", ++number, step.action, step.result));
    if (!step.violations.empty()) {
      description += " " + escape_xml(step.violations);
    }
    description += "\n";
  }
  return description;
}

}  // namespace

std::string draw_diagram(std::string_view title, const Protocol& protocol, const Schedule& schedule,
                         const RunRecord& record) {
  if (title.empty()) {
    title = "A simulated run";
  }
  std::string body;
  int y = 6;
  for (const std::string& line : wrap_text(title, kHeadingFrame)) {
    y += 19;
    body += svg_text("heading", {10, y}, line) + "\n";
  }
  body += svg_text("soft", {10, y + 17}, fmt::format("Protocol: {}", protocol.title)) + "\n";
  y += 24;
  body += translated(y, draw_lane_names());
  y += kLaneNamesHeight;

  const DiagramLayout layout = lay_out_diagram(schedule, record);
  std::string steps;
  for (std::size_t step = 0; step < layout.steps.size(); ++step) {
    steps += fmt::format("<g id=\"step-{}\">\n{}</g>\n", step + 1, draw_step(layout, step));
  }
  body += translated(y, steps);
  y += layout.steps.back().bottom;
  body += translated(y, draw_legend());
  y += kLegendHeight;

  return fmt::format(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"diagram\" role=\"img\" width=\"{0}\" height=\"{1}\" "
      "viewBox=\"0 0 {0} {1}\">\n<title>{2} "
      "({3})</title>\n<desc>\n{4}</desc>\n<style>{5}</style>\n{6}\n{7}</svg>\n",
      kDiagramWidth, y, escape_xml(title), escape_xml(protocol.title), describe_run(schedule, record),
      diagram_style_sheet(), svg_rect("paper", {0, 0, kDiagramWidth, y}, 8), body);
}

DiagramParts draw_diagram_parts(const Schedule& schedule, const RunRecord& record) {
  DiagramParts parts{.lane_names = svg_part({0, kLaneNamesHeight}, draw_lane_names()),
                     .legend = svg_part({0, kLegendHeight}, draw_legend())};
  const DiagramLayout layout = lay_out_diagram(schedule, record);
  for (std::size_t index = 0; index < layout.steps.size(); ++index) {
    const StepLayout& step = layout.steps[index];
    parts.steps.push_back(svg_part({step.top, step.bottom}, draw_step(layout, index)));
  }
  return parts;
}

}  // namespace parley::lab
