// Gives access to the files of src/lab/counterexamples, which are embedded in the program. simulation.cmake
// generates the source file that contains them. Thread-safe.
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
