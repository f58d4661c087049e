// Refuses commands that need a newer state format until all members support that format (docs/protocol.md,
// rule 19). The functions may be called on any thread. Internal to src/service.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "service/call.h"

namespace parley::service {

// Returns true if commands that need the state format `format` may be proposed. Uses only what this node has
// cached, and does not read the state.
[[nodiscard]] bool is_format_usable(const CallBase& call, chat::StateFormat format);
// Like is_format_usable(), but returns UPGRADE_UNFINISHED instead of false.
[[nodiscard]] base::Result<void> check_format(const CallBase& call, chat::StateFormat format);

// Runs `then` if commands of `format` may be proposed. Otherwise fails the call with UPGRADE_UNFINISHED.
void require_format(const std::shared_ptr<CallBase>& call, chat::StateFormat format,
                    std::move_only_function<void()> then);

// Returns the call's origin (its address and program), for a command in which the origin is optional. Returns
// nullopt unless all members are known to support a state format that can store origins.
//
// This function also sets Origin::format to the newest state format that all members support. Applying the
// command converts the state to that format. After an upgrade, the state is thus converted soon, and not only
// when somebody first uses a new feature.
[[nodiscard]] std::optional<chat::Origin> origin_if_supported(const CallBase& call);

}  // namespace parley::service
