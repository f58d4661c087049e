#include "lab/presentation/label_placer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "lab/presentation/text_layout.h"

namespace parley::lab {
namespace {

constexpr int kEdgeMargin = 3;
constexpr int kLabelGap = 4;
constexpr int kLabelPadding = 3;
constexpr int kArrowEndRadius = 3;
constexpr int kCrossRadius = 4;

}  // namespace

Label LabelPlacer::place_on_lane(std::size_t lane, LabelKind kind, std::vector<std::string> lines) {
  int width = 0;
  for (const std::string& line : lines) {
    width = std::max(width, estimate_text_width(line, kLabelFontSize) + 2 * kLabelPadding);
  }
  const int left = std::clamp(lane_x(lane) - width / 2, kEdgeMargin, kDiagramWidth - kEdgeMargin - width);
  const int height = static_cast<int>(lines.size()) * kLineHeight + 2 * kLabelPadding;
  Box box = place(left, left + width, height + kLabelGap + 1, latest_y_ - kLabelGap / 2);
  box.top += kLabelGap / 2 + 1;
  box.bottom = box.top + height;
  latest_y_ = std::max(latest_y_, box.top - 1);
  return {kind, box, std::move(lines)};
}

Label LabelPlacer::place_message_type(std::size_t from, std::size_t to, const std::string& type) {
  std::vector<std::string> lines = wrap_text(type, {kMessageTypeFontSize, 2 * kLaneWidth, 1});
  if (lines.empty()) {
    lines.emplace_back();
  }
  const int width = estimate_text_width(lines.front(), kMessageTypeFontSize);
  const int wanted_left = to > from ? lane_x(from) + kLabelGap : lane_x(from) - kLabelGap - width;
  const int left = std::clamp(wanted_left, 0, kDiagramWidth - width);
  // The start of the arrow is reserved too, so that no other label covers it.
  const Box box = place(std::min(left, lane_x(from)), std::max(left + width, lane_x(from) + 1), kLineHeight,
                        latest_y_ + 1);
  latest_y_ = box.bottom;
  place(lane_x(from), lane_x(from) + 1, 2 * kArrowEndRadius, latest_y_);
  return {LabelKind::message_type, {left, box.top, left + width, box.bottom}, std::move(lines)};
}

int LabelPlacer::place_arrow_end(std::size_t lane, int min_y) {
  const Box box = place(lane_x(lane) - kArrowEndRadius, lane_x(lane) + kArrowEndRadius, kArrowEndRadius + 1,
                        std::max(latest_y_, min_y) - 1);
  latest_y_ = box.top + 1;
  return latest_y_;
}

int LabelPlacer::place_cross(int x, int min_y) {
  const Box box =
      place(x - kCrossRadius, x + kCrossRadius, 2 * kCrossRadius, std::max(latest_y_, min_y) - kCrossRadius);
  latest_y_ = box.top + kCrossRadius;
  return latest_y_;
}

Box LabelPlacer::place_row(int height) {
  const Box box = place(0, kDiagramWidth, height, latest_y_);
  latest_y_ = box.bottom;
  return box;
}

int LabelPlacer::skip_to_bottom(int gap) { return place_row(gap).bottom; }

Box LabelPlacer::place(int left, int right, int height, int min_top) {
  const std::span<int> columns(free_from_.begin() + left, free_from_.begin() + right);
  const int top = std::max(min_top, *std::max_element(columns.begin(), columns.end()));
  std::fill(columns.begin(), columns.end(), top + height);
  return {left, top, right, top + height};
}

}  // namespace parley::lab
