// Turns a path of the search into a trace for people to read. Not thread-safe.
#pragma once

#include <span>
#include <vector>

#include "lab/model_checker/cluster_model.h"
#include "lab/model_checker/model_checker.h"

namespace parley::lab::model_checker {

// Adds the deliveries that the search omitted because they only produce a response, and replays the path on
// three new cores, without any reduction or memoized transition. Stops the process if the path delivers a
// message that these cores did not send, because the model checker itself is then wrong.
[[nodiscard]] std::vector<TraceStep> trace_of(ClusterModel& model, std::span<const Step> path);

}  // namespace parley::lab::model_checker
