// Converts the body of a request in Slack's webhook format into one message. The running time is linear in
// the size of the body. Thread-safe.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "webhooks/markdown/writer.h"
#include "webhooks/refusal.h"
#include "webhooks/slack/references.h"

namespace parley::webhooks {

struct Message {
  Markdown body;  // Not empty, and within base::kMaxBodyBytes.
  // True if the payload has `"response_type": "ephemeral"`. A bot uses this value for a reply that is
  // intended only for the user who called the bot.
  bool is_ephemeral = false;
};

// Parses a JSON payload in Slack's webhook format, and converts it to a message. Ignores `username`,
// `channel`, the icon fields and all unknown JSON members.
[[nodiscard]] std::expected<Message, Refusal> read_message(std::string_view body,
                                                           const IdResolver& resolver = {});

}  // namespace parley::webhooks
