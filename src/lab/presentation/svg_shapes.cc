#include "lab/presentation/svg_shapes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "lab/presentation/text_layout.h"

namespace parley::lab {
namespace {

std::string class_attribute(std::string_view css_class) {
  return css_class.empty() ? "" : fmt::format(R"( class="{}")", css_class);
}

std::string_view class_of(LabelKind kind) {
  switch (kind) {
    case LabelKind::message_type:
      return "message-type";
    case LabelKind::plain:
      return "plain";
    case LabelKind::stored:
      return "stored";
    case LabelKind::discarded:
      return "discarded";
    case LabelKind::acknowledged:
      return "acknowledged";
    case LabelKind::unanswered:
      return "unanswered";
    case LabelKind::note:
      return "note";
    case LabelKind::fault:
      return "fault";
    case LabelKind::violation:
      return "violation";
  }
  return "";
}

// Returns an arrowhead, or a cross if the message is lost.
std::string arrow_tip(const Arrow& arrow) {
  const auto [x, y] = arrow.to;
  if (arrow.is_lost) {
    return fmt::format(R"(<path class="cross" d="M{} {}l7 7m0-7l-7 7"/>)", x - 3.5, y - 3.5);
  }
  const int dx = x - arrow.from.x;
  const int dy = y - arrow.from.y;
  // The offsets are rounded to whole tenths, so that every machine prints the same digits.
  const double length = std::sqrt(dx * dx + dy * dy);
  const auto offset = [&](int along, int across) {
    return std::round((along * 70 + across * 26) / length) / 10;
  };
  return fmt::format(R"(<path stroke="none" d="M{} {}L{:.1f} {:.1f}L{:.1f} {:.1f}z"/>)", x, y,
                     x - offset(dx, dy), y - offset(dy, -dx), x - offset(dx, -dy), y - offset(dy, dx));
}

}  // namespace

std::string svg_line(std::string_view css_class, Point from, Point to) {
  return fmt::format(R"(<line{} x1="{}" y1="{}" x2="{}" y2="{}"/>)", class_attribute(css_class), from.x,
                     from.y, to.x, to.y);
}

std::string svg_rect(std::string_view css_class, const Box& box, int corner_radius) {
  return fmt::format(R"(<rect{} x="{}" y="{}" width="{}" height="{}" rx="{}"/>)", class_attribute(css_class),
                     box.left, box.top, box.right - box.left, box.bottom - box.top, corner_radius);
}

std::string svg_text(std::string_view css_class, Point start, std::string_view text) {
  return fmt::format(R"(<text{} x="{}" y="{}">{}</text>)", class_attribute(css_class), start.x, start.y,
                     escape_xml(text));
}

std::string svg_centered_text(std::string_view css_class, Point center, std::string_view text) {
  return fmt::format(R"(<text{} x="{}" y="{}" text-anchor="middle">{}</text>)", class_attribute(css_class),
                     center.x, center.y, escape_xml(text));
}

std::string svg_label(const Label& label) {
  const Box& box = label.box;
  const int center_x = (box.left + box.right) / 2;
  if (label.kind == LabelKind::message_type) {
    return svg_centered_text(class_of(label.kind), {center_x, box.bottom - 3}, label.lines.front()) + "\n";
  }
  std::string svg = fmt::format(R"(<g class="label {}">{})", class_of(label.kind), svg_rect("", box, 5));
  int baseline = (box.top + box.bottom - static_cast<int>(label.lines.size()) * kLineHeight) / 2 + 10;
  for (const std::string& line : label.lines) {
    const bool is_headline = label.kind == LabelKind::violation && &line == &label.lines.front();
    svg +=
        svg_centered_text(is_headline ? "headline" : "", {center_x, baseline - (is_headline ? 2 : 0)}, line);
    baseline += kLineHeight;
  }
  return svg + "</g>\n";
}

std::string svg_burst(const Burst& burst) {
  std::string path;
  int y = burst.box.top;
  for (const auto& [from, to] : burst.lanes) {
    path += fmt::format("M{} {}L{} {}", lane_x(from), y, lane_x(to), y + kBurstLineHeight);
    ++y;
  }
  return fmt::format("<path class=\"burst\" d=\"{}\"/>\n", path);
}

std::string svg_violation_mark(const ViolationMark& mark) {
  const Box ring{mark.event.left - 2, mark.event.top - 2, mark.event.right + 2, mark.event.bottom + 2};
  return svg_rect("mark", ring, 7) + svg_line("mark", {mark.label.x, ring.bottom}, mark.label) + "\n";
}

std::string svg_arrow(const Arrow& arrow, VerticalRange range) {
  if (arrow.to.y <= range.top || arrow.from.y >= range.bottom) {
    return "";
  }
  const auto point_at = [&](int y) {
    return Point{
        arrow.from.x + (arrow.to.x - arrow.from.x) * (y - arrow.from.y) / (arrow.to.y - arrow.from.y), y};
  };
  const Point from = arrow.from.y < range.top ? point_at(range.top) : arrow.from;
  const bool ends_here = arrow.to.y <= range.bottom;
  return fmt::format("<g class=\"arrow{}{}\"><title>{}</title>{}{}</g>\n", arrow.is_reply ? " reply" : "",
                     arrow.is_lost ? " lost" : "", escape_xml(arrow.tooltip),
                     svg_line("", from, ends_here ? arrow.to : point_at(range.bottom)),
                     ends_here ? arrow_tip(arrow) : "");
}

std::string svg_partition(const PartitionSpan& partition, VerticalRange range) {
  const int top = std::max(partition.top, range.top);
  const int bottom = std::min(partition.bottom, range.bottom);
  if (top >= bottom) {
    return "";
  }
  std::string areas;
  std::string walls;
  int left = 0;
  for (std::size_t lane = 0; lane < kLaneCount; ++lane) {
    const bool is_last = lane + 1 == kLaneCount;
    if (!is_last && partition.sides[lane + 1] == partition.sides[lane]) {
      continue;
    }
    const int right = lane_x(lane) + kLaneWidth / 2;
    areas += svg_rect(fmt::format("side-{}", partition.sides[lane]), {left, top, right, bottom});
    if (!is_last) {
      walls += svg_line("wall", {right, top}, {right, bottom});
    }
    left = right;
  }
  return areas + walls + "\n";
}

}  // namespace parley::lab
