#include "lab/trace/examples.h"

#include <string_view>
#include <utility>

#include "base/ensure.h"

namespace parley::lab {

std::vector<Example> all_examples() {
  // simulation.cmake generates the pairs of name and contents.
  const std::vector<std::pair<std::string_view, std::string_view>> files{
#include "lab_example_files.inc"
  };
  std::vector<Example> examples;
  for (const auto& [name, contents] : files) {
    auto trace = parse_trace(contents);
    if (!trace)
      base::stop_process("the built-in example " + std::string(name) + " is invalid: " + trace.error());
    examples.push_back({.name = std::string(name), .trace = std::move(*trace)});
  }
  return examples;
}

}  // namespace parley::lab
