// Builds the request with which an outgoing hook or a slash command is called (docs/webhooks.md). Any thread
// may call these functions.
#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"
#include "chat/model/delivery_types.h"
#include "operations/integrations/keys.h"
#include "outbound/request.h"

namespace parley::operations {

// Returns the call's JSON. Ids are strings, because JavaScript's numbers cannot hold all 64-bit values.
[[nodiscard]] std::string call_body(const chat::DueCall& call);

// Returns the signed request for one attempt.
[[nodiscard]] outbound::Request make_call_request(const chat::DueCall& call, const base::ClusterId& cluster,
                                                  const IntegrationKeys& keys, std::int64_t now_unix_s);

// Returns true if a failed call's HTTP status may have been caused by this one message, so that the hook
// could still accept other messages. The other statuses indicate an overloaded or misconfigured receiver.
[[nodiscard]] bool may_be_caused_by_message(unsigned http_status);

}  // namespace parley::operations
