// Converts Slack's layout blocks (Block Kit).
#pragma once

#include <span>

#include "webhooks/slack/conversion.h"
#include "webhooks/slack/json_fields.h"

namespace parley::webhooks {

// Writes each block as a paragraph, and a note in place of a block of an unknown type. Returns true if the
// blocks had content and all were of known types. Otherwise the caller should add the sender's fallback text.
bool write_blocks(const Conversion& conversion, std::span<const Json> blocks);

}  // namespace parley::webhooks
