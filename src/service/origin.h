// Where a call came from, as sessions and the audit log keep it. Private to service. Owned by: nobody. Any
// thread.
#pragma once

#include <string_view>

#include "chat/access.h"

namespace parley::service {

[[nodiscard]] chat::Origin origin_of(std::string_view address, std::string_view user_agent);

}  // namespace parley::service
