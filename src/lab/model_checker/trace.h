// Turns a path of the search into a trace for people to read. Not thread-safe.
#pragma once

#include <span>
#include <vector>

#include "lab/model_checker/cluster_model.h"
#include "lab/model_checker/model_checker.h"

namespace parley::lab::model_checker {

// Returns the steps of `path`, each with a description of its effect. If a Raft message leaves its receiver
// unchanged and only produces a response, the search does not record its delivery as a step. The path may
// still deliver that response, so this function first inserts the missing deliveries on which the path
// depends. The function then replays the path on three new Raft cores, without the search's shortcuts. It
// stops the process if the path delivers a message that these cores did not send, because the model checker
// itself is then wrong.
[[nodiscard]] std::vector<TraceStep> trace_of(ClusterModel& model, std::span<const Step> path);

}  // namespace parley::lab::model_checker
