// The traces in src/lab/counterexamples, which the build embeds in the program. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "lab/trace/trace_file.h"

namespace parley::lab {

struct Example {
  // The file's name without ".json". The shortest counterexamples are named PROTOCOL-PROMISE, such as
  // "bully-nothing-lost". The other examples are "clean-crashes", "one-server-alive", "split-brain",
  // "overwritten-copy" and "election-storm".
  std::string name;
  Trace trace;
};

// Returns the examples in the order in which a student should see them.
[[nodiscard]] std::vector<Example> all_examples();

}  // namespace parley::lab
