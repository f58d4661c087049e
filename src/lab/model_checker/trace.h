// Turns a path of the search into a trace for people to read. Not thread-safe.
#pragma once

#include <span>
#include <vector>

#include "lab/model_checker/cluster_model.h"
#include "lab/model_checker/model_checker.h"

namespace parley::lab::model_checker {

// Returns the steps of `path`, each with a description of its effect. The search skips the delivery of a Raft
// message whose only effect is a response, so this function first inserts the skipped deliveries on which the
// path depends. The function then replays the path on three new Raft cores, without the search's shortcuts.
// It stops the process if the path delivers a message that these cores did not send, because the model
// checker itself is then wrong.
[[nodiscard]] std::vector<TraceStep> trace_of(ClusterModel& model, std::span<const Step> path);

}  // namespace parley::lab::model_checker
