// The Target that makes a workload's calls directly with libnghttp2, on the caller's thread. A call costs a
// fraction of the CPU time that gRPC's own client needs, which matters when clients and nodes share a
// machine.
#pragma once

#include <memory>

#include "peers/target.h"
#include "peers/workload.h"

namespace parley::bench {

[[nodiscard]] TargetOrError make_lean_grpc_target(const TargetOptions& options,
                                                  std::unique_ptr<Workload> workload);

}  // namespace parley::bench
