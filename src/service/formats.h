// Rule 19: which commands may be proposed while nodes of an older release may be members. Private to service.
// Owned by: nobody. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "service/authorize.h"
#include "service/call.h"

namespace parley::service {

// Goes on where the format may be used; otherwise the call ends.
void with_format(const std::shared_ptr<CallBase>& call, chat::StateFormat format,
                 std::move_only_function<void()> then);

// A session's write, of whichever format. `command` is given its request key and authority here.
void write_formatted(const CallBasePtr& call, const std::string& request_id, chat::Command command,
                     WriteAnswer answer);
// The same where the response has only a position.
void write_formatted(const auto& call, chat::Command command) {
  write_formatted(call, call->request().request_id(), std::move(command), answer_position(call));
}

// For a command that can do without.
[[nodiscard]] std::optional<chat::Origin> origin_if_understood(const CallBase& call);

}  // namespace parley::service
