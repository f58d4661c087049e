// Writes the markers for bold, italic and struck text.
#pragma once

#include "webhooks/markdown/marked_line.h"

namespace parley::webhooks {

// Surrounds each run of equally styled text with markers. With few exceptions, Parley recognizes a marker
// only at the edge of a word (web/src/ui/text/inline_rules.ts), and would show any other marker as stray
// asterisks. A run is therefore narrowed to the words that can be emphasized, and loses its style if there
// are none.
[[nodiscard]] MarkedLine add_emphasis_markers(const MarkedLine& line);

}  // namespace parley::webhooks
