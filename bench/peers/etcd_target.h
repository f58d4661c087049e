// The Target for etcd. An operation is a Put, and each client writes to its own key.
#pragma once

#include "peers/target.h"

namespace parley::bench {

[[nodiscard]] TargetOrError make_etcd_target(const TargetOptions& options);

}  // namespace parley::bench
