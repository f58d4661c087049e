// Writes one line of Parley's Markdown.
#pragma once

#include <span>
#include <string>

#include "webhooks/markdown/span.h"

namespace parley::webhooks {

// Returns the Markdown for `spans`. Their text must be valid UTF-8 and must not contain line breaks.
[[nodiscard]] std::string render_line(std::span<const Span> spans);

}  // namespace parley::webhooks
