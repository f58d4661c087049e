// Converts mrkdwn, Slack's markup for text, to Parley's Markdown. The conversion does not depend on webhooks
// or JSON, so it also suits the messages of a Slack export. Its running time is linear in the size of the
// text. Thread-safe.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/limits.h"
#include "webhooks/markdown/span.h"
#include "webhooks/markdown/writer.h"
#include "webhooks/slack/references.h"

namespace parley::webhooks {

struct MrkdwnOptions {
  // If false, emphasis, code and quotes stay as they were typed. References in angle brackets, entities and
  // shortcodes are still converted.
  bool has_formatting = true;
  // If true, a plain "@name" is a mention, as with Slack's parameter `link_names`.
  bool links_names = false;
  Style style;  // Applies to all of the text.
};

// Converts `text` from mrkdwn to Markdown, and appends the result to `writer`, starting on its current line.
void write_mrkdwn(MarkdownWriter& writer, std::string_view text, const IdResolver& resolver,
                  const MrkdwnOptions& options = {});

[[nodiscard]] Markdown convert_mrkdwn(std::string_view text, const IdResolver& resolver = {},
                                      const MrkdwnOptions& options = {},
                                      std::size_t max_bytes = base::kMaxBodyBytes);

}  // namespace parley::webhooks
