// Finds positions for the labels and arrow ends of a diagram, from top to bottom, so that no two overlap.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <vector>

#include "lab/presentation/diagram_layout.h"

namespace parley::lab {

// Chooses the positions of a diagram's labels and arrow ends. The caller places these items in the order of
// their events. Time runs down the diagram, so each item lies below the earlier items or at the same height.
// As the only exception, an item may lie one pixel higher than an earlier item.
class LabelPlacer {
 public:
  // Centers a label on `lane`, the vertical line of one node, as far as the diagram's edges allow.
  [[nodiscard]] Label place_on_lane(std::size_t lane, LabelKind kind, std::vector<std::string> lines);

  // Places the name of a message beside the sender's lane, on the side that faces the receiver. The arrow
  // begins at the label's bottom.
  [[nodiscard]] Label place_message_type(std::size_t from, std::size_t to, const std::string& type);

  // Returns the y at which an arrow may begin or end on `lane`, the vertical line of one node. The result is
  // at least `min_y`.
  [[nodiscard]] int place_arrow_end(std::size_t lane, int min_y);

  // Returns the y of the cross at which a lost message ends. It is at least `min_y`.
  [[nodiscard]] int place_cross(int x, int min_y);

  // Reserves the diagram's full width, below everything else.
  [[nodiscard]] Box place_row(int height);

  // Makes later items start below everything placed so far, and returns the y at which they may start.
  int skip_to_bottom(int gap);

 private:
  Box place(int left, int right, int height, int min_top);

  int latest_y_ = 0;  // The y coordinate of the event that was placed last.
  // For each x, the y at which the free space begins, below all items that have been placed at that x.
  std::array<int, kDiagramWidth> free_from_{};
};

}  // namespace parley::lab
