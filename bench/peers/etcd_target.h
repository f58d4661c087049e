// The Target for etcd. A write is a Put to the client's own key, and a read is a Range over the client's own
// keys.
#pragma once

#include "peers/target.h"

namespace parley::bench {

[[nodiscard]] TargetOrError make_etcd_target(const TargetOptions& options);

}  // namespace parley::bench
