// Computes where each part of a space-time diagram goes. All coordinates are in pixels, and y grows
// downwards.
//
// The vertical axis keeps the order of events but not their distance in time: each event takes the first
// position that is not above an earlier event and at which its label overlaps no other label.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "lab/presentation/lanes.h"
#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// The width in pixels, chosen so that a diagram fits a phone's screen without scaling.
inline constexpr int kDiagramWidth = 380;
inline constexpr int kLaneWidth = kDiagramWidth / static_cast<int>(kLaneCount);
inline constexpr int kLabelFontSize = 11;
inline constexpr int kMessageTypeFontSize = 10;
inline constexpr int kLineHeight = 13;
inline constexpr int kCaptionLineHeight = 15;
inline constexpr int kBurstLineHeight = 10;
inline constexpr int kStepNumberWidth = 28;

[[nodiscard]] constexpr int lane_x(std::size_t lane) {
  return static_cast<int>(lane) * kLaneWidth + kLaneWidth / 2;
}

struct Point {
  int x = 0;
  int y = 0;
};

struct Box {
  int left = 0;
  int top = 0;
  int right = 0;
  int bottom = 0;
};

enum class LabelKind : std::uint8_t {
  message_type,
  plain,
  stored,
  discarded,
  acknowledged,
  unanswered,
  note,
  fault,
  violation  // A broken promise. The label's first line is a heading.
};

struct Label {
  LabelKind kind = LabelKind::note;
  Box box;
  std::vector<std::string> lines;
};

struct Arrow {
  Point from;
  Point to;  // A lost message ends at the partition, or just before a server that is down.
  bool is_reply = false;
  bool is_lost = false;
  std::string tooltip;
};

// The time during which a server is down.
struct Downtime {
  std::size_t lane = 0;
  int top = 0;
  int bottom = 0;
};

// A period during which the network is partitioned and the sides stay the same.
struct PartitionSpan {
  LaneSides sides{};
  int top = 0;
  int bottom = 0;
};

// A bundle of lines that stands for one step's summarized messages (see Visibility::summarized), which get no
// arrows of their own. The lines show an evenly spaced sample of those messages, without the lost ones.
struct Burst {
  Box box;
  // For each line, the columns (lanes) of its sender and its receiver in the diagram.
  std::vector<std::pair<std::size_t, std::size_t>> lanes;
};

// Connects the label of a broken promise to the label of the event that broke it.
struct ViolationMark {
  Box event;
  Point label;
};

struct StepLayout {
  int top = 0;
  int caption_bottom = 0;
  int bottom = 0;
  std::vector<std::string> caption;
  std::vector<Label> labels;
  std::vector<Burst> bursts;
  std::vector<ViolationMark> marks;
};

struct DiagramLayout {
  // One element for each step of the schedule, and a last one for the epilogue, in which all faults are
  // repaired. The first step begins at y = 0.
  std::vector<StepLayout> steps;
  // The remaining shapes are not part of a StepLayout, because they may extend over several steps.
  std::vector<Arrow> arrows;
  std::vector<Downtime> downtimes;
  std::vector<PartitionSpan> partitions;
};

[[nodiscard]] DiagramLayout lay_out_diagram(const Schedule& schedule, const RunRecord& record);

}  // namespace parley::lab
