// Reads a whole file for a test. The result is empty if the file does not exist. Thread-safe.
#pragma once

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace parley::testing {

inline std::string read_file_or_empty(const std::filesystem::path& file) {
  std::ostringstream text;
  text << std::ifstream(file).rdbuf();
  return text.str();
}

}  // namespace parley::testing
