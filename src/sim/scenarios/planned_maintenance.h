// A scenario of planned maintenance on a healthy cluster. The operator wipes, stops, adds and removes nodes,
// and begins each step as soon as all members are ready. The scenario runs after the nemesis has stopped
// injecting faults. While the nemesis is active, the members are seldom all ready at once, so such steps
// seldom begin. This scenario therefore provides most of the test coverage for changing the members of a
// cluster that holds uploaded files.
#pragma once

#include "sim/cluster/file_checker.h"
#include "sim/cluster/simulated_operator.h"

namespace parley::sim {

// Runs the scenario on `cluster`. Returns as soon as a checker finds a violation, or after the last
// maintenance step, whose membership change may still be in progress.
void run_planned_maintenance(SimulatedCluster& cluster, SimulatedOperator& cluster_operator,
                             FileChecker& files, Rng rng);

}  // namespace parley::sim
