// Functions that corrupt a node's files as a failing disk would. The node may be running meanwhile.
#pragma once

#include <filesystem>
#include <random>
#include <vector>

namespace parley::testing {

// Returns the log segments in a node's data folder.
[[nodiscard]] std::vector<std::filesystem::path> log_files(const std::filesystem::path& data_folder);
// Returns the state's database files in a node's data folder, including SQLite's WAL files.
[[nodiscard]] std::vector<std::filesystem::path> state_files(const std::filesystem::path& data_folder);

// Flips one bit of a random nonzero byte. Zero bytes are skipped because they are probably unused. Returns
// false if no nonzero byte was found or the write failed.
bool flip_bit(const std::filesystem::path& file, std::mt19937_64& random);
// Truncates the file at a random nonzero byte, or to zero length if none is found. Returns false if the
// truncation failed.
bool truncate_randomly(const std::filesystem::path& file, std::mt19937_64& random);

}  // namespace parley::testing
