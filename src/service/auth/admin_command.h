// Proposes a command that an admin or the operator may give. The functions may be called on any thread.
// Internal to src/service.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "service/auth/authorization.h"
#include "service/request_validation.h"

namespace parley::service {

// Fills in the request key, the principal and the origin of an admin's command, and proposes it with
// write_as_admin(). If `request_id` is empty, an id is generated.
template <class Command>
void write_admin_command(const CallBasePtr& call, const std::string& request_id, Command command,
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
      std::move(on_success), Command::kSinceFormat);
}

// Like the overload above, for a request that has a request id and whose response contains only the position.
void write_admin_command(const auto& call, auto command) {
  write_admin_command(call, call->request().request_id(), std::move(command), respond_with_position(call));
}

}  // namespace parley::service
