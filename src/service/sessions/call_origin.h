// Derives a call's origin (address, network and device), in the form in which it is stored in sessions and in
// the audit log. Internal to src/service.
#pragma once

#include <string_view>

#include "chat/model/access_types.h"

namespace parley::service {

[[nodiscard]] chat::Origin origin_of(std::string_view address, std::string_view user_agent);

}  // namespace parley::service
