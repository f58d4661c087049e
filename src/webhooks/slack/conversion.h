// A Conversion holds the output writer and the options for converting one Slack payload to Markdown. The
// converters for the payload's text, blocks and attachments share it.
#pragma once

#include <string>
#include <string_view>

#include "webhooks/markdown/writer.h"
#include "webhooks/slack/mrkdwn.h"
#include "webhooks/slack/references.h"

namespace parley::webhooks {

struct Conversion {
  MarkdownWriter& writer;
  const IdResolver& resolver;
  bool links_names = false;

  void add_mrkdwn(std::string_view text, bool has_formatting = true, Style style = {}) const {
    write_mrkdwn(writer, text, resolver,
                 {.has_formatting = has_formatting, .links_names = links_names, .style = style});
  }

  // `label` is plain text that has been decoded already. Without a URL, only the label is added.
  void add_link(std::string_view label, const std::string& url, Style style = {}) const {
    writer.add({.kind = SpanKind::link, .text = std::string(label), .url = url, .style = style});
  }

  // Calls `write_item` for each of `items`, and puts a separator between the items that produce output.
  void add_in_one_line(const auto& items, const auto& write_item) const {
    for (const auto& item : items) {
      writer.set_separator(" · ");
      write_item(item);
    }
    writer.end_line();
  }
};

}  // namespace parley::webhooks
