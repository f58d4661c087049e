// Derives a call's origin (address, network and device) in the form that sessions and the audit log store.
// Internal to src/service.
#pragma once

#include <string_view>

#include "chat/model/access_types.h"

namespace parley::service {

[[nodiscard]] chat::Origin origin_of(std::string_view address, std::string_view user_agent);

}  // namespace parley::service
