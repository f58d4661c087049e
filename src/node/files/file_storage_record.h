// The cluster record that says where the contents of files are kept: on the nodes, in a file store (an
// S3-compatible server), or in both during a move (docs/protocol.md, rule 24). The operations layer changes
// the record. Each node reads it to decide which blobs belong on its own disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/blob_hash.h"
#include "base/error.h"
#include "base/ids.h"

namespace parley::chat {
class Reader;
}

namespace parley::node {

inline constexpr std::string_view kFileStorageRecordName = "file_storage";

// A move to the store and back passes through these phases in order. The numbers are stored in the record.
enum class FilePhase : std::uint8_t {
  on_nodes = 0,
  copying_out = 1,  // The nodes have all chunks, and the leader copies them to the store.
  freeing = 2,      // The store has all chunks, and the nodes delete their copies.
  in_store = 3,
  copying_back = 4,  // The store has all chunks, and the leader copies them to the nodes.
  emptying = 5,      // The nodes have all chunks, and the leader deletes the store's objects.
};

// Whether downloads rely on the store in this phase.
[[nodiscard]] constexpr bool relies_on_store(FilePhase phase) {
  return phase == FilePhase::freeing || phase == FilePhase::in_store || phase == FilePhase::copying_back;
}
// Whether an upload must reach the store.
[[nodiscard]] constexpr bool uploads_to_store(FilePhase phase) {
  return phase == FilePhase::copying_out || relies_on_store(phase);
}
// Whether an upload must reach a majority of the voters in this phase. In the phases for which the result is
// false, the nodes also delete their copies of the chunks.
[[nodiscard]] constexpr bool uploads_to_nodes(FilePhase phase) {
  return phase != FilePhase::freeing && phase != FilePhase::in_store;
}

struct FileStorageRecord {
  FilePhase phase = FilePhase::on_nodes;
  std::string folder;  // This cluster's folder in the store, which is named after the cluster id.
  // The folders of the clusters from which this one was restored or recovered, newest first. Those clusters
  // may still be running, so their folders are only read. The list is cleared once this cluster has its own
  // copy of every chunk.
  std::vector<std::string> inherited_folders;
  // The progress of copying chunks to or from a store. Chunks are copied in ascending order of their hashes,
  // and all chunks up to this hash have been copied.
  base::BlobHash copied_through;
  std::uint64_t moves_back = 0;  // How often the phase `copying_back` has begun.
  // Each object's name contains a log position. If that position is at or below `deletion_fence`, a delayed
  // DELETE request may still remove the object. A node must therefore not rely on such an object when the
  // node deletes its own copy of the chunk.
  base::Position deletion_fence;
  std::int64_t swept_unix_s = 0;  // When the leader last began to delete unused objects.
  bool operator==(const FileStorageRecord&) const = default;
};

[[nodiscard]] std::string encode_file_storage(const FileStorageRecord& record);
// Returns the record as it applies to the cluster `cluster_id`. After a restore or a recovery, the stored
// record is still the one that the original cluster wrote. The result then has the phase `on_nodes`, and the
// original cluster's folder is in `inherited_folders`.
[[nodiscard]] FileStorageRecord decode_file_storage(const std::string& value,
                                                    const base::ClusterId& cluster_id);

// The file storage record, with the log positions at which it was last written and at which it was read.
struct FileStorageView {
  FileStorageRecord record;
  base::Position version;   // The position of the record's last write. None if it was never written.
  base::Position position;  // The position of the read snapshot.
};

// The chunks whose hashes fall in a range of buckets, together with the file storage record. Both come from
// the same read snapshot.
struct ChunkRange {
  FileStorageView view;
  unsigned first_bucket = 0;
  base::ReferencedBlobs referenced;
};

[[nodiscard]] base::Result<FileStorageView> read_file_storage(chat::Reader& reader);
[[nodiscard]] base::Result<ChunkRange> read_chunk_range(chat::Reader& reader, unsigned first_bucket);

[[nodiscard]] std::optional<base::ReferencedBlob> find_chunk(const ChunkRange& range,
                                                             const base::BlobHash& hash);

// Whether every node must have the chunk on its disk.
[[nodiscard]] inline bool belongs_on_nodes(const FileStorageRecord& record, const base::BlobHash& hash) {
  return record.phase == FilePhase::copying_back ? hash <= record.copied_through
                                                 : uploads_to_nodes(record.phase);
}

}  // namespace parley::node
