// Converts an attachment of a Mattermost post. It has the layout of a Slack attachment, but its `pretext`,
// its `text` and the values of its `fields` are Markdown instead of Slack's mrkdwn.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "importer/archive/record_fields.h"

namespace parley::importer {

// Returns the attachment as Parley's Markdown. Each part that is already Markdown passes through `convert`.
[[nodiscard]] std::string convert_mattermost_attachment(
    Json attachment, const std::function<std::string(std::string_view markdown)>& convert);

}  // namespace parley::importer
