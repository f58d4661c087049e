// StepContext holds everything that one Step (see renewal_schedule.h) may use. A step sends a few requests to
// the ACME server and edits `state`, which the task then saves. If the node crashes before the save, the
// edits are lost although the server has received the requests. So every step must be safe to repeat, and a
// request may rely only on values that an earlier step has saved. For example, the certificate's private key
// is saved before its public key is sent to the server.
#pragma once

#include <cstdint>
#include <stop_token>

#include "acme/client.h"
#include "operations/cluster/cluster_access.h"
#include "operations/public_certificate/node_survey.h"
#include "operations/public_certificate/renewal_schedule.h"

namespace parley::operations::public_certificate {

// How long a step waits for all live nodes to start using a new challenge or certificate from the State. A
// node that takes longer is treated as dead, and the step continues without it.
inline constexpr std::int64_t kInstallTimeout_s = 30;

struct StepContext {
  State& state;
  base::Position version;  // The version of the record from which `state` was read.
  // For how many seconds this node has seen a step due without a change to `state`.
  std::int64_t stalled_s = 0;
  const Situation& situation;
  acme::Client& client;
  ClusterAccess& cluster;
  const std::stop_token& stop;
  // If a step leaves `state` unchanged, the task waits this many seconds before it runs the step again. A
  // step that expects a longer wait raises the value.
  std::int64_t wait_s = 1;

  [[nodiscard]] const std::string& domain() const { return situation.settings.domain; }
  [[nodiscard]] NodeSurvey survey() const { return survey_nodes(cluster, domain(), stop); }
  // Returns true once all live nodes serve the challenge and the certificate from this `version` of the
  // State, or once `stalled_s` has reached kInstallTimeout_s.
  [[nodiscard]] bool are_nodes_ready() const {
    return survey().have_installed(version) || stalled_s >= kInstallTimeout_s;
  }
};

}  // namespace parley::operations::public_certificate
