#include "backup_repository/format/manifest.h"

#include <algorithm>
#include <array>

#include "base/byte_reader.h"

namespace parley::backup_repository {
namespace {

// Returns pointers to the summary's 64-bit fields, in the order in which they are stored.
template <class Summary>
auto stored_numbers_of(Summary& summary) {
  auto& contents = summary.contents;
  return std::array{
      &contents.created_unix_ms, &contents.state_bytes, &contents.hash_version,  &contents.hash,
      &contents.blobs,           &contents.blob_bytes,  &contents.missing_blobs, &summary.added_bytes};
}

template <class Id>
void append_id(std::string& bytes, const Id& id) {
  bytes.append(id.bytes.begin(), id.bytes.end());
}

template <class Id>
Id take_id(base::ByteReader& reader) {
  Id id;
  std::ranges::copy(reader.take_bytes(id.bytes.size()), id.bytes.begin());
  return id;
}

}  // namespace

std::string encode_manifest(const Manifest& manifest) {
  const BackupSummary& summary = manifest.summary;
  std::string bytes;
  append_id(bytes, summary.contents.cluster_id);
  append_id(bytes, summary.origin);
  base::append_le(bytes, summary.node.value());
  base::append_le(bytes, summary.contents.position.value());
  for (const std::uint64_t* number : stored_numbers_of(summary)) {
    base::append_le(bytes, *number);
  }
  base::append_le(bytes, static_cast<std::uint32_t>(manifest.state_pieces.size()));
  bytes += encode_index(manifest.state_pieces);
  base::append_le(bytes, static_cast<std::uint32_t>(manifest.indexes.size()));
  for (const IndexReference& index : manifest.indexes) {
    append_id(bytes, index.id);
    base::append_le(bytes, index.first_key);
    base::append_le(bytes, index.last_key);
  }
  return bytes;
}

std::optional<Manifest> decode_manifest(std::string_view bytes) {
  constexpr std::uint64_t kLatestTime_ms = 253'402'300'799'999;  // The end of the year 9999.
  base::ByteReader reader(bytes);
  Manifest manifest;
  BackupSummary& summary = manifest.summary;
  summary.contents.cluster_id = take_id<base::ClusterId>(reader);
  summary.origin = take_id<base::ClusterId>(reader);
  summary.node = base::NodeId(reader.take<std::uint32_t>());
  summary.contents.position = base::Position(reader.take<std::uint64_t>());
  for (std::uint64_t* number : stored_numbers_of(summary)) {
    *number = reader.take<std::uint64_t>();
  }
  for (auto left = reader.take<std::uint32_t>(); left > 0 && !reader.failed(); --left) {
    manifest.state_pieces.push_back(take_id<ObjectId>(reader));
  }
  for (auto left = reader.take<std::uint32_t>(); left > 0 && !reader.failed(); --left) {
    manifest.indexes.push_back({.id = take_id<ObjectId>(reader),
                                .first_key = reader.take<std::uint32_t>(),
                                .last_key = reader.take<std::uint32_t>()});
  }
  const std::uint64_t state_bytes = summary.contents.state_bytes;
  const bool is_valid = reader.is_done() && summary.contents.created_unix_ms <= kLatestTime_ms &&
                        state_bytes > 0 &&
                        manifest.state_pieces.size() == ((state_bytes - 1) / kStatePieceBytes) + 1;
  return is_valid ? std::optional(std::move(manifest)) : std::nullopt;
}

std::string encode_index(std::span<const ObjectId> ids) {
  std::string bytes;
  for (const ObjectId& id : ids) {
    append_id(bytes, id);
  }
  return bytes;
}

std::optional<std::vector<ObjectId>> decode_index(std::string_view bytes) {
  base::ByteReader reader(bytes);
  std::vector<ObjectId> ids;
  while (reader.left_bytes() > 0) {
    ids.push_back(take_id<ObjectId>(reader));
  }
  return reader.is_done() ? std::optional(std::move(ids)) : std::nullopt;
}

}  // namespace parley::backup_repository
