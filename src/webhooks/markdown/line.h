// Writes one line of Parley's Markdown.
#pragma once

#include <span>
#include <string>

#include "webhooks/markdown/span.h"

namespace parley::webhooks {

// Returns the Markdown for `spans`, which must be valid UTF-8, without line breaks.
[[nodiscard]] std::string render_line(std::span<const Span> spans);

}  // namespace parley::webhooks
