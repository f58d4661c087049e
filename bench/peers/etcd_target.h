// The Target for etcd. Each client has its own set of keys. A write is a Put to one of those keys, and a read
// is a Range over all of them.
#pragma once

#include "peers/target.h"

namespace parley::bench {

[[nodiscard]] TargetOrError make_etcd_target(const TargetOptions& options);

}  // namespace parley::bench
