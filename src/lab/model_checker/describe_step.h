// Describes the steps of a trace in words. Messages and entries use the notation of
// raft/diagnostics/describe.h, in which "5/2" is the entry with index 5 and term 2. All functions are pure.
#pragma once

#include <string>

#include "lab/model_checker/model_node.h"

namespace parley::lab::model_checker {

// Returns a description of the event at `node`. Pass the node as it was before the event.
[[nodiscard]] std::string describe_event(const ModelNode& node, const Event& event);
[[nodiscard]] std::string describe_node(const ModelNode& node);

}  // namespace parley::lab::model_checker
