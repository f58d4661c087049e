// Draws a simulated run as a space-time diagram: time runs downwards, and each server and client has a line.
// The functions have no state, so any thread may call them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lab/protocol/protocol.h"
#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// Returns a standalone SVG document with a heading, a caption for each step and a legend. It follows the
// reader's light or dark theme. `record` must be the result of running `schedule` under `protocol`.
[[nodiscard]] std::string draw_diagram(std::string_view title, const Protocol& protocol,
                                       const Schedule& schedule, const RunRecord& record);

// The same diagram as separate SVG elements, for a page that shows it step by step. They contain no style
// sheet, so the page must load diagram_style_sheet().
struct DiagramParts {
  std::string lane_names;
  // One element for each step, and a last one for the epilogue, in which all faults are repaired.
  std::vector<std::string> steps;
  std::string legend;
};

[[nodiscard]] DiagramParts draw_diagram_parts(const Schedule& schedule, const RunRecord& record);

}  // namespace parley::lab
