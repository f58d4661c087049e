// The Target for etcd. In a write load, each client repeatedly overwrites one key of its own with a Put. In a
// read load, each client has kValuesPerRead keys of its own, and reads all of them with one Range call.
#pragma once

#include "peers/target.h"

namespace parley::bench {

[[nodiscard]] TargetOrError make_etcd_target(const TargetOptions& options);

}  // namespace parley::bench
