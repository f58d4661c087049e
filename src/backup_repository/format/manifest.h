// A Manifest describes one backup, and names the objects that hold its data. It lists the pieces of the state
// directly, and the blobs through indexes. An index is an object with a sorted list of blobs' object ids.
// docs/backup-repository.md specifies the encodings.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "backup/backup_format.h"
#include "backup_repository/format/object_id.h"
#include "base/ids.h"

namespace parley::backup_repository {

// A backup cuts the state file into pieces of this size, and names each by a hash of its content. SQLite
// changes pages in place, so a piece without changed pages keeps its id and need not be stored again.
inline constexpr std::uint64_t kStatePieceBytes = std::uint64_t{1} << 20U;

struct IndexReference {
  ObjectId id;
  // The ObjectId::sort_key() of the first and of the last blob that the index lists.
  std::uint32_t first_key = 0;
  std::uint32_t last_key = 0;
  bool operator==(const IndexReference&) const = default;
};

struct BackupSummary {
  backup::Contents contents;
  // Identifies the chat across restores, each of which changes the cluster id. It is the id of the cluster
  // that made the chat's first scheduled backup.
  base::ClusterId origin;
  base::NodeId node;              // The node that made the backup.
  std::uint64_t added_bytes = 0;  // The size of the data objects that the backup had to write.
  bool operator==(const BackupSummary&) const = default;
};

struct Manifest {
  BackupSummary summary;
  std::vector<ObjectId> state_pieces;  // In the order of the state file.
  std::vector<IndexReference> indexes;
  bool operator==(const Manifest&) const = default;
};

[[nodiscard]] std::string encode_manifest(const Manifest& manifest);
[[nodiscard]] std::optional<Manifest> decode_manifest(std::string_view bytes);

[[nodiscard]] std::string encode_index(std::span<const ObjectId> ids);
[[nodiscard]] std::optional<std::vector<ObjectId>> decode_index(std::string_view bytes);

}  // namespace parley::backup_repository
