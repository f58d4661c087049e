// Helpers that the handlers for bots, hooks and push share. They may be called on any thread. Internal to
// src/service.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "service/auth/authorization.h"
#include "service/integrations_api.h"
#include "service/request_validation.h"

namespace parley::service {

// The state format that introduced bots, hooks and subscriptions.
inline constexpr chat::StateFormat kIntegrationsFormat = chat::StateFormat::seventh;

// Returns the node's IntegrationsApi. Fails if the node has none or is shutting down.
[[nodiscard]] base::Result<IntegrationsApi*> integrations_of(const CallBase& call);

// Checks a URL to which the cluster would send requests. The result shows which private networks the operator
// has allowed, so call this only after the caller is authenticated.
[[nodiscard]] base::Result<void> check_outgoing_url(const CallBase& call, const std::string& field,
                                                    const std::string& url);

// Fills in the request key, the principal and the origin of an admin's command, and proposes it with
// write_as_admin(). If `request_id` is empty, an id is generated.
template <class Command>
void write_integration_command(const CallBasePtr& call, const std::string& request_id, Command command,
                               WriteCallback on_success) {
  const auto id = parse_or_generate_request_id(*call, request_id);
  if (fail_if_error(*call, id)) {
    return;
  }
  command.request.id = *id;
  command.origin = call->origin();
  write_as_admin(
      call,
      [command = std::move(command)](const std::optional<chat::Principal>& principal) mutable {
        command.principal = principal;
        return with_content_digest(command);
      },
      std::move(on_success), kIntegrationsFormat);
}

// Like the overload above, for a request that has a request id and whose response contains only the position.
void write_integration_command(const auto& call, auto command) {
  write_integration_command(call, call->request().request_id(), std::move(command),
                            respond_with_position(call));
}

}  // namespace parley::service
