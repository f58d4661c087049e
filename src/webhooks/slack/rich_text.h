// Converts a `rich_text` block, in which Slack describes formatted text as a tree instead of as mrkdwn.
#pragma once

#include "webhooks/slack/conversion.h"
#include "webhooks/slack/json_fields.h"

namespace parley::webhooks {

void write_rich_text(const Conversion& conversion, const Json& block);

}  // namespace parley::webhooks
