#include "tests/soak/support/file_corruption.h"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>

namespace parley::testing {
namespace {

constexpr std::size_t kPage_bytes = 4096;
// How many random pages to search for a nonzero byte. The limit is high because most of a log segment may be
// zeros.
constexpr int kMaxPagesSampled = 1000;

struct ByteLocation {
  std::uint64_t offset_bytes = 0;
  char content = 0;
};

// Picks a random nonzero byte of the file. Returns nullopt if the sampled pages are all zeros.
std::optional<ByteLocation> pick_nonzero_byte(const std::filesystem::path& file, std::mt19937_64& random) {
  std::error_code error;
  const std::uintmax_t size_bytes = std::filesystem::file_size(file, error);
  std::ifstream in(file, std::ios::binary);
  for (int sampled = 0; !error && size_bytes > 0 && in && sampled < kMaxPagesSampled; ++sampled) {
    const std::uint64_t begin = random() % size_bytes / kPage_bytes * kPage_bytes;
    std::string page(std::min<std::uint64_t>(kPage_bytes, size_bytes - begin), '\0');
    in.seekg(static_cast<std::streamoff>(begin));
    in.read(page.data(), static_cast<std::streamsize>(page.size()));
    const std::size_t start = random() % page.size();
    for (std::size_t i = 0; i < page.size(); ++i) {
      const std::size_t at = (start + i) % page.size();
      if (page[at] != '\0') {
        return ByteLocation{.offset_bytes = begin + at, .content = page[at]};
      }
    }
  }
  return std::nullopt;
}

// Lists the matching files in sorted order. Tolerates a running node that creates and deletes files
// meanwhile.
template <class Predicate>
std::vector<std::filesystem::path> files_in(const std::filesystem::path& folder, Predicate is_wanted) {
  std::vector<std::filesystem::path> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    if (is_wanted(entry->path())) {
      files.push_back(entry->path());
    }
  }
  std::ranges::sort(files);
  return files;
}

}  // namespace

std::vector<std::filesystem::path> log_files(const std::filesystem::path& data_folder) {
  return files_in(data_folder / "log",
                  [](const std::filesystem::path& file) { return file.extension() == ".log"; });
}

std::vector<std::filesystem::path> state_files(const std::filesystem::path& data_folder) {
  return files_in(data_folder, [](const std::filesystem::path& file) {
    const std::string name = file.filename().string();
    return name.starts_with("state") && (name.ends_with(".db") || name.ends_with(".db-wal"));
  });
}

bool flip_bit(const std::filesystem::path& file, std::mt19937_64& random) {
  const auto location = pick_nonzero_byte(file, random);
  if (!location) {
    return false;
  }
  std::fstream out(file, std::ios::in | std::ios::out | std::ios::binary);
  out.seekp(static_cast<std::streamoff>(location->offset_bytes));
  out.put(static_cast<char>(location->content ^ static_cast<char>(1U << (random() % 8))));
  return out.good();
}

bool truncate_randomly(const std::filesystem::path& file, std::mt19937_64& random) {
  const auto location = pick_nonzero_byte(file, random);
  std::error_code error;
  std::filesystem::resize_file(file, location ? location->offset_bytes : 0, error);
  return !error;
}

}  // namespace parley::testing
