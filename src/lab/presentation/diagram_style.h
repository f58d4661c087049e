// The colors and fonts of the diagrams.
#pragma once

#include <string>

namespace parley::lab {

// Returns CSS for the light and the dark theme. It applies only inside elements of the class "diagram".
[[nodiscard]] std::string diagram_style_sheet();

}  // namespace parley::lab
