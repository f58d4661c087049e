// Converts the node's refusal of an admin operation into an API error that tells the operator what to do
// next. Internal to src/service.
#pragma once

#include "base/error.h"
#include "node/api/admin_operation.h"

namespace parley::service {

[[nodiscard]] base::Error to_error(const node::AdminOperation& operation, const node::AdminRefused& refused);

}  // namespace parley::service
