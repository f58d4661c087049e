// Writes the shapes of a diagram as SVG elements. diagram_style_sheet() defines their CSS classes.
#pragma once

#include <string>
#include <string_view>

#include "lab/presentation/diagram_layout.h"

namespace parley::lab {

// The part of the vertical axis that is being drawn. Arrows and partitions are clipped to it.
struct VerticalRange {
  int top = 0;
  int bottom = 0;
};

[[nodiscard]] std::string svg_line(std::string_view css_class, Point from, Point to);
[[nodiscard]] std::string svg_rect(std::string_view css_class, const Box& box, int corner_radius = 0);
// The next two functions escape `text` for XML. The point that they take lies on the text's baseline.
[[nodiscard]] std::string svg_text(std::string_view css_class, Point start, std::string_view text);
[[nodiscard]] std::string svg_centered_text(std::string_view css_class, Point center, std::string_view text);

[[nodiscard]] std::string svg_label(const Label& label);
[[nodiscard]] std::string svg_burst(const Burst& burst);
[[nodiscard]] std::string svg_violation_mark(const ViolationMark& mark);

// These functions return an empty string if the shape is outside the range.
[[nodiscard]] std::string svg_arrow(const Arrow& arrow, VerticalRange range);
[[nodiscard]] std::string svg_partition(const PartitionSpan& partition, VerticalRange range);

}  // namespace parley::lab
