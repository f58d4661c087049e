// Builds the JSON documents that the lab's web page fetches. web/lab/api.ts declares the same fields. The
// functions have no state, so any thread may call them.
#pragma once

#include <string>

#include "lab/protocol/protocol.h"
#include "lab/trace/trace_file.h"

namespace parley::lab {

// Returns the protocols, the examples and the promises.
[[nodiscard]] std::string catalog_json();

// Runs the trace's schedule under `protocol`, and returns the diagram, the narration and the servers' states.
[[nodiscard]] std::string run_json(const Trace& trace, const Protocol& protocol);

}  // namespace parley::lab
