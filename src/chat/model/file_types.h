// Value types for uploaded files. The state holds only the hashes of a file's chunks. The bytes are stored
// separately, as blobs (docs/files.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/blob_hash.h"
#include "base/limits.h"
#include "chat/model/types.h"

namespace parley::chat {

// A file's chunks are numbered from 1. Number 0 (none) stands for the file's preview image.
using ChunkNumber = base::StrongId<struct ChunkNumberTag, std::uint32_t>;

// Returns the number of the chunk that contains the byte at `offset_bytes`.
[[nodiscard]] inline ChunkNumber chunk_at(std::uint64_t offset_bytes) {
  return ChunkNumber(
      static_cast<std::uint32_t>(1 + std::min(offset_bytes, base::kMaxFileBytes) / base::kChunkBytes));
}

// Returns the size that the chunk must have, or 0 if the file has no such chunk.
[[nodiscard]] inline std::uint64_t chunk_size_bytes(const FileMetadata& file, ChunkNumber number) {
  if (number.is_none()) {
    return file.preview_bytes;
  }
  const std::uint64_t before_bytes = std::min(file.size_bytes, (number.value() - 1) * base::kChunkBytes);
  return std::min(base::kChunkBytes, file.size_bytes - before_bytes);
}

// Whether `type` is one of the image formats that the chat treats as pictures. Browsers display these formats
// without running any code. The state machine calls this function, so changing the list would change the
// meaning of existing logs.
[[nodiscard]] inline bool is_picture_type(std::string_view type) {
  return type == "image/png" || type == "image/jpeg" || type == "image/gif" || type == "image/webp" ||
         type == "image/avif";
}

// Whether the file can be the picture of an account or a room.
[[nodiscard]] inline bool can_be_picture(const FileMetadata& file) {
  return is_picture_type(file.media_type) && file.size_bytes > 0 && file.size_bytes <= base::kChunkBytes;
}

// The size limits for one file, for all files of an account, and for all files of the cluster. The defaults
// apply until an admin sets other limits. The defaults are part of the state format, and must not change.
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
  // How many bytes are stored from the start of the file, up to the first gap.
  std::uint64_t written_bytes = 0;
};

// A file as an admin sees it.
struct AccountFile {
  FileId id;
  FileMetadata metadata;
  bool is_complete = false;
  std::uint32_t uses = 0;  // The number of messages and pictures that use the file.
};

// The file space that one account uses.
struct FileUsage {
  AccountId account;
  std::string name;
  bool is_alive = false;
  std::uint64_t used_bytes = 0;
};

}  // namespace parley::chat
