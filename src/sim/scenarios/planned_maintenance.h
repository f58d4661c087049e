// A scenario of planned maintenance on a healthy cluster. The operator wipes, stops, adds and removes nodes,
// and begins each step as soon as all members are ready. All members are rarely ready while the nemesis is
// active, so this scenario provides most of the coverage of membership changes with uploaded files.
#pragma once

#include "sim/cluster/file_checker.h"
#include "sim/cluster/simulated_operator.h"

namespace parley::sim {

// Returns after the last step has begun, or at the first violation.
void run_planned_maintenance(SimulatedCluster& cluster, SimulatedOperator& cluster_operator,
                             FileChecker& files, Rng rng);

}  // namespace parley::sim
