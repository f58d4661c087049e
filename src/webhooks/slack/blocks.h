// Converts Slack's layout blocks (Block Kit).
#pragma once

#include <span>

#include "webhooks/slack/conversion.h"
#include "webhooks/slack/json_fields.h"

namespace parley::webhooks {

// Writes each block as a paragraph. A block of an unknown type is replaced by a short note. Returns true if
// the blocks had content and all were of known types. Otherwise the caller should add the summary that the
// sender supplied with the blocks, such as the payload's `text`.
bool write_blocks(const Conversion& conversion, std::span<const Json> blocks);

}  // namespace parley::webhooks
