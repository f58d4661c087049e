// Extracts the JSON object from the body of a request.
#pragma once

#include <expected>
#include <string_view>

#include "webhooks/refusal.h"
#include "webhooks/slack/json_fields.h"

namespace parley::webhooks {

// Accepts JSON, or a URL-encoded form whose field `payload` holds JSON. The content type is not consulted,
// because senders omit it or get it wrong: `curl -d` declares JSON to be a form.
[[nodiscard]] std::expected<Json, Refusal> parse_payload(std::string_view body);

}  // namespace parley::webhooks
