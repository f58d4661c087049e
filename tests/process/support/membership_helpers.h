// Helpers that change a cluster's membership as an operator would, and check the result. Call them only on
// the test's main thread. They start nodes, and the kernel kills a node when the thread that started it
// exits.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "tests/process/support/cluster.h"

namespace parley::testing {

// Returns the ids of the healthy voters in `node`'s status. The set includes `node` itself only if the
// configuration names its current incarnation, and not one from before a wipe.
[[nodiscard]] std::set<int> healthy_voters(Cluster& cluster, int node);
// Returns the ids of all voters in `node`'s status, including failed voters that have not been demoted yet.
[[nodiscard]] std::set<int> all_voters(Cluster& cluster, int node);
// Waits until the node reports itself as a healthy voter. Fails the test after `limit`.
void wait_until_voter(Cluster& cluster, int node, std::chrono::minutes limit = std::chrono::minutes(1));

// Kills the node, deletes its data folder, and restarts it with the same command line.
void wipe_and_restart(Cluster& cluster, int node);

// Runs `parley cluster <words>` through the admin socket of `node`, and retries for up to a minute while the
// command fails. The command must succeed and print `expected_output`. However, an attempt with an unknown
// outcome may already have added or removed the node that `words` names. A later attempt then fails with "is
// already a member" or "is not a member", and this function treats that error as success.
void run_admin_operation(const Cluster& cluster, int node, std::vector<std::string> words,
                         const std::string& expected_output);

}  // namespace parley::testing
