// Builds an Archive from strings, for the importer's tests and its fuzz target.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "base/ensure.h"
#include "importer/archive/archive.h"

namespace parley::importer {

using FileContents = std::map<std::string, std::string>;  // By path.

// Each read returns at most `piece_bytes`.
inline Archive memory_archive(const FileContents& files, std::size_t piece_bytes = SIZE_MAX) {
  Archive archive;
  for (const auto& [path, content] : files) {
    const auto open = [content, piece_bytes] {
      return ByteReader([content, piece_bytes, offset = std::size_t{0}](std::span<char> buffer) mutable {
        const std::size_t count = content.copy(buffer.data(), std::min(buffer.size(), piece_bytes), offset);
        offset += count;
        return Result<std::size_t>(count);
      });
    };
    base::ensure(archive.add(path, {content.size(), open}).has_value(), "the test's path is valid");
  }
  return archive;
}

}  // namespace parley::importer
