// Helpers that the handlers for bots, hooks and push share. They may be called on any thread. Internal to
// src/service.
#pragma once

#include <string>

#include "service/call.h"
#include "service/integrations_api.h"
#include "service/request_validation.h"

namespace parley::service {

// The state format that introduced bots, hooks and subscriptions.
inline constexpr chat::StateFormat kIntegrationsFormat = chat::StateFormat::v7_integrations;

// Returns the node's IntegrationsApi. Fails if the node has none or is shutting down.
[[nodiscard]] base::Result<IntegrationsApi*> integrations_of(const CallBase& call);

// Checks a URL to which the cluster would send requests. Call this only after the client is authenticated,
// because the result reveals to the client which private networks the operator has allowed.
[[nodiscard]] base::Result<void> check_outgoing_url(const CallBase& call, const std::string& field,
                                                    const std::string& url);

}  // namespace parley::service
