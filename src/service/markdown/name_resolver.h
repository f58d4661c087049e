// Decides what references such as <@ann> mean in a payload in Slack's format. Thread-safe.
#pragma once

#include "webhooks/slack/references.h"

namespace parley::service {

// Returns a resolver that turns <@NAME> into a mention if NAME is a valid account name in lower case. So
// <@ann> mentions the account ann, whereas a Slack id such as <@U024BE7LH> has capitals and stays text. The
// resolver reads no state and resolves no channel ids.
[[nodiscard]] webhooks::IdResolver name_resolver();

}  // namespace parley::service
