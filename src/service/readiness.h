// The service layer's name for node/readiness.h.
#pragma once

#include "node/readiness.h"

namespace parley::service {

using node::why_not_ready;

}  // namespace parley::service
