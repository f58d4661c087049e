// Reads the environment variables that configure a test. Thread-safe, unless a thread changes the
// environment.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "base/ensure.h"

namespace parley::testing {

// Returns the number in the environment variable `name`, or `fallback` if the variable is not set.
inline std::uint64_t number_from_environment(const char* name, std::uint64_t fallback) {
  const char* const text = std::getenv(name);
  return text != nullptr ? std::stoull(text) : fallback;
}

// Returns the repository's root folder, which CTest passes in PARLEY_SOURCE_DIR. Without that variable, the
// test must run in the root folder. The path is not compiled in, because clones in different folders could
// then not share the test's object file through the compiler cache.
inline std::filesystem::path repository_root() {
  const char* const variable = std::getenv("PARLEY_SOURCE_DIR");
  std::filesystem::path root = variable != nullptr ? variable : std::filesystem::current_path();
  base::ensure(std::filesystem::exists(root / "cmake/Parley.cmake"),
               "the test runs in the repository's root folder, or PARLEY_SOURCE_DIR names that folder");
  return root;
}

}  // namespace parley::testing
