// Converts a Slack attachment into the text of a Parley message. An attachment is Slack's older form of a
// structured message, which most monitoring tools send.
#pragma once

#include "webhooks/slack/conversion.h"
#include "webhooks/slack/json_fields.h"

namespace parley::webhooks {

// Writes the attachment, and ends the paragraph. A colored circle stands in for the bar that Slack draws
// beside the attachment. Returns false if the attachment has a block of an unknown type.
bool write_attachment(const Conversion& conversion, const Json& attachment);

}  // namespace parley::webhooks
