#include "lab/trace/examples.h"

#include <utility>

#include "base/ensure.h"
#include "lab/trace/example_files.h"

namespace parley::lab {

std::vector<Example> all_examples() {
  std::vector<Example> examples;
  for (const ExampleFile& file : example_files()) {
    const std::string name(file.name);
    auto trace = parse_trace(file.contents);
    if (!trace) {
      base::stop_process("the built-in example " + name + " is invalid: " + trace.error());
    }
    examples.push_back({.name = name, .trace = std::move(*trace)});
  }
  return examples;
}

}  // namespace parley::lab
