// The paths and the responses of incoming hooks (docs/webhooks.md). The responses imitate Slack's, because
// senders compare the body with "ok" and decide by the status whether to retry. These functions do no I/O.
#pragma once

#include <string_view>

#include "base/error.h"
#include "gateway/http/http_message.h"

namespace parley::gateway {

// A hook's path is this prefix followed by the hook's token. The token is a secret, so such a path must not
// appear in a log line, an error or a metric.
inline constexpr std::string_view kHooksPrefix = "/hooks/";

[[nodiscard]] Response hook_success_response();

// Returns a response whose body is a one-word error code in Slack's style, and whose header Parley-Error
// holds the error's message. Every error that a retry could overcome gets the status 503.
[[nodiscard]] Response hook_error_response(const base::Error& error);

}  // namespace parley::gateway
