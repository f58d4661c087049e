// The Target for etcd. An operation is a Put, and each client writes to its own key.
#pragma once

#include "peers/target.h"

namespace parley::bench {

[[nodiscard]] MadeTarget make_etcd_target(const TargetFlags& flags);

}  // namespace parley::bench
