// The Target that makes a workload's calls with gRPC's own C++ client, over one completion queue.
#pragma once

#include <memory>

#include "peers/target.h"
#include "peers/workload.h"

namespace parley::bench {

[[nodiscard]] TargetOrError make_stock_grpc_target(const TargetOptions& options,
                                                   std::unique_ptr<Workload> workload);

}  // namespace parley::bench
