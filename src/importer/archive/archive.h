// An Archive gives the same view of an export's files, whether they are in a zip file or in a folder. It
// never unpacks anything to disk, and it opens only the files that it listed at the start. A path in an
// export's JSON therefore cannot lead to any other file of this machine. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "importer/model/result.h"

namespace parley::importer {

// The most files that an export may contain. The limit exists because the list of files is kept in memory.
inline constexpr std::size_t kMaxArchiveFiles = 2'000'000;

inline constexpr std::size_t kReadBufferBytes = 65'536;

// Reads the next bytes of a file into the buffer and returns their number, which is zero at the file's end.
using ByteReader = std::move_only_function<Result<std::size_t>(std::span<char> buffer)>;

// Returns `path` with "/" as the only separator, without empty and "." components, and in Unicode's composed
// form (NFC). Windows tools write backslashes, and macOS stores "ü" as "u" and a combining mark. Fails if the
// path is absolute or has a ".." component.
[[nodiscard]] Result<std::string> normalize_path(std::string_view path);

// These functions split a normalized path. The folder ends with "/", unless it is empty.
[[nodiscard]] std::string_view folder_of(std::string_view path);
[[nodiscard]] std::string_view file_name_of(std::string_view path);

class Archive {
 public:
  struct Entry {
    std::uint64_t size_bytes = 0;
    std::function<Result<ByteReader>()> open;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;  // By normalized path.

  // Adds a file, unless it is metadata that macOS adds when it packs or copies a folder.
  [[nodiscard]] Status add(std::string_view path, const Entry& entry);

  [[nodiscard]] const Entries& entries() const { return entries_; }
  // Returns the first path that starts with `prefix`.
  [[nodiscard]] std::optional<std::string> find_starting_with(std::string_view prefix) const;
  // Reads a listed file to its end. In a zip file, this compares the contents with their checksum.
  [[nodiscard]] Status verify(const std::string& path) const;

 private:
  Entries entries_;
};

}  // namespace parley::importer
