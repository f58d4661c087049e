// The raw files of src/lab/counterexamples. simulation.cmake generates the definition. Thread-safe.
#pragma once

#include <string_view>
#include <vector>

namespace parley::lab {

struct ExampleFile {
  std::string_view name;  // Without ".json".
  std::string_view contents;
};

[[nodiscard]] std::vector<ExampleFile> example_files();

}  // namespace parley::lab
