// The value of the file storage record is text with one field on each line: the field's name, and then its
// values. The parser ignores unknown fields.
#include "node/files/file_storage_record.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/hex.h"
#include "chat/query/reader.h"

namespace parley::node {
namespace {

// The maximum length of FileStorageRecord::inherited_folders. The list is limited because looking for a
// missing chunk costs one request for each folder.
constexpr std::size_t kMaxInheritedFolders = 8;

void read_file_storage_field(std::istream& line, FileStorageRecord& record) {
  std::string name;
  line >> name;
  if (unsigned phase = 0; name == "phase" && line >> phase) {
    // An unknown phase counts as `on_nodes`, in which no copy of a file's chunks is deleted.
    record.phase = phase <= std::to_underlying(FilePhase::emptying) ? static_cast<FilePhase>(phase)
                                                                    : FilePhase::on_nodes;
  } else if (name == "folder") {
    line >> record.folder;
  } else if (name == "inherited_folders") {
    for (std::string folder; line >> folder;) {
      record.inherited_folders.push_back(folder);
    }
  } else if (std::string digits; name == "copied_through" && line >> digits) {
    if (const auto bytes = base::from_hex(digits); bytes && bytes->size() == sizeof(base::BlobHash)) {
      std::ranges::copy(*bytes, record.copied_through.bytes.begin());
    }
  } else if (name == "moves_back") {
    line >> record.moves_back;
  } else if (std::uint64_t position = 0; name == "deletion_fence" && line >> position) {
    record.deletion_fence = base::Position(position);
  } else if (name == "swept_unix_s") {
    line >> record.swept_unix_s;
  }
}

}  // namespace

std::string encode_file_storage(const FileStorageRecord& record) {
  return fmt::format(
      "phase {}\nfolder {}\ninherited_folders {}\ncopied_through {:02x}\nmoves_back {}\ndeletion_fence {}\n"
      "swept_unix_s {}\n",
      std::to_underlying(record.phase), record.folder, fmt::join(record.inherited_folders, " "),
      fmt::join(record.copied_through.bytes, ""), record.moves_back, record.deletion_fence.value(),
      record.swept_unix_s);
}

FileStorageRecord decode_file_storage(const std::string& value, const base::ClusterId& cluster_id) {
  FileStorageRecord stored;
  std::istringstream lines(value);
  for (std::string text; std::getline(lines, text);) {
    std::istringstream line(text);
    read_file_storage_field(line, stored);
  }
  FileStorageRecord own{.folder = base::to_string(cluster_id)};
  if (stored.folder == own.folder) {
    return stored;
  }
  if (!stored.folder.empty()) {
    own.inherited_folders = std::move(stored.inherited_folders);
    own.inherited_folders.insert(own.inherited_folders.begin(), stored.folder);
    own.inherited_folders.resize(std::min(own.inherited_folders.size(), kMaxInheritedFolders));
  }
  return own;
}

base::Result<FileStorageView> read_file_storage(chat::Reader& reader) {
  const auto found = reader.record(std::string(kFileStorageRecordName));
  if (!found) {
    return std::unexpected(found.error());
  }
  const chat::ClusterRecord stored = found->value_or(chat::ClusterRecord());
  return FileStorageView{.record = decode_file_storage(stored.value, reader.cluster_id()),
                         .version = stored.version,
                         .position = reader.applied()};
}

base::Result<ChunkRange> read_chunk_range(chat::Reader& reader, unsigned first_bucket) {
  auto view = read_file_storage(reader);
  auto referenced = view ? reader.referenced_blobs(first_bucket) : std::unexpected(view.error());
  if (!referenced) {
    return std::unexpected(referenced.error());
  }
  return ChunkRange{*std::move(view), first_bucket, *std::move(referenced)};
}

std::optional<base::ReferencedBlob> find_chunk(const ChunkRange& range, const base::BlobHash& hash) {
  const auto [first, end] =
      std::ranges::equal_range(range.referenced.blobs, hash, {}, &base::ReferencedBlob::hash);
  return first == end ? std::nullopt : std::optional(*first);
}

}  // namespace parley::node
