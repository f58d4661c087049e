// StepContext holds everything that one Step (see schedule.h) may use. A step sends a few requests to the
// ACME server and edits `state`, which the task then saves. The node may crash before the save. So every step
// must be safe to repeat, and a request may rely only on values that an earlier step has saved.
#pragma once

#include <cstdint>
#include <stop_token>

#include "acme/client.h"
#include "operations/cluster/cluster_access.h"
#include "operations/public_certificate/node_survey.h"
#include "operations/public_certificate/schedule.h"

namespace parley::operations::public_certificate {

// How long a step waits for live nodes to install a change. A node that takes longer is treated as dead.
inline constexpr std::int64_t kInstallTimeout_s = 30;

struct StepContext {
  State& state;
  base::Position version;      // The version of the record from which `state` was read.
  std::int64_t stalled_s = 0;  // How long this step has been due without changing `state`.
  const Situation& situation;
  acme::Client& client;
  ClusterAccess& cluster;
  const std::stop_token& stop;
  // Set by a step that has to wait without changing `state`: the seconds until it should run again.
  std::int64_t wait_s = 1;

  [[nodiscard]] const std::string& domain() const { return situation.settings.domain; }
  [[nodiscard]] NodeSurvey survey() const { return survey_nodes(cluster, domain(), stop); }
  // Returns true once the live nodes have installed `version`, or have had enough time to do so.
  [[nodiscard]] bool are_nodes_ready() const {
    return survey().have_installed(version) || stalled_s >= kInstallTimeout_s;
  }
};

}  // namespace parley::operations::public_certificate
