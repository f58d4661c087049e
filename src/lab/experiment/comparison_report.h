// Formats a comparison as a table or as JSON. Both outputs end with a newline. Thread-safe.
#pragma once

#include <string>

#include "lab/experiment/comparison.h"

namespace parley::lab {

// Returns the comparison as a text table, in which no line is longer than 100 columns.
[[nodiscard]] std::string format_comparison_table(const Comparison& comparison);
[[nodiscard]] std::string format_comparison_json(const Comparison& comparison);

}  // namespace parley::lab
