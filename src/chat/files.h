// The words of files. The state knows a file's chunks by their hashes; the bytes are blobs (docs/files.md).
// Owned by: nobody, values. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/blob_hash.h"
#include "base/limits.h"
#include "chat/types.h"

namespace parley::chat {

// Counts a file's chunks from 1. None: its preview.
using ChunkNumber = base::StrongId<struct ChunkNumberTag, std::uint32_t>;

[[nodiscard]] inline ChunkNumber chunk_at(std::uint64_t offset_bytes) {
  return ChunkNumber(
      static_cast<std::uint32_t>(1 + std::min(offset_bytes, base::kMaxFileBytes) / base::kChunkBytes));
}

// 0: it has no such chunk.
[[nodiscard]] inline std::uint64_t bytes_of_chunk(const FileLabel& file, ChunkNumber number) {
  if (number.is_none()) {
    return file.preview_bytes;
  }
  const std::uint64_t before_bytes = std::min(file.size_bytes, (number.value() - 1) * base::kChunkBytes);
  return std::min(base::kChunkBytes, file.size_bytes - before_bytes);
}

// What browsers draw without running anything. Apply asks, so the list stays as it is.
[[nodiscard]] inline bool is_picture(std::string_view type) {
  return type == "image/png" || type == "image/jpeg" || type == "image/gif" || type == "image/webp" ||
         type == "image/avif";
}

// Until an admin sets them; constants of the format.
struct FileLimits {
  std::uint64_t file_bytes = 25'000'000;
  std::uint64_t account_bytes = 5'000'000'000;
  std::uint64_t cluster_bytes = 50'000'000'000;
  bool operator==(const FileLimits&) const = default;
};
struct FileSpace {
  FileLimits limits;
  std::uint64_t account_used_bytes = 0;
  std::uint64_t cluster_used_bytes = 0;
};

struct OwnedFile {
  FileId id;
  std::string name;
  std::string owner_name;
};

struct FileView {
  File file;
  bool is_complete = false;
  std::uint64_t written_bytes = 0;  // without a gap
};

// A file as an admin sees it.
struct AccountFile {
  FileId id;
  FileLabel label;
  bool is_complete = false;
  std::uint32_t uses = 0;  // by messages and pictures
};

// The file space that one account uses.
struct FileUsage {
  AccountId account;
  std::string name;
  bool is_alive = false;
  std::uint64_t used_bytes = 0;
};

}  // namespace parley::chat
