#include "chat/tables/file_table.h"

#include <array>
#include <string>
#include <utility>

namespace parley::chat {
namespace {

// The ids of the file limits in table `setting`. Id 1 is the registration setting.
constexpr std::array<std::pair<int, std::uint64_t FileLimits::*>, 3> kLimitSettings = {
    {{2, &FileLimits::file_bytes}, {3, &FileLimits::account_bytes}, {4, &FileLimits::cluster_bytes}}};
// The key of the cluster's total in table `space`. That row exists once the first file has been created.
constexpr AccountId kWholeCluster;

}  // namespace

void FileTable::clear_cache() {
  first_expiry_ms_.reset();
  blobs_changed_ = true;
}

std::optional<FileRow> FileTable::find(FileId id) {
  return sql_.first<FileRow>("SELECT * FROM file WHERE id = ? AND name != ''", id);
}

std::vector<FileRow> FileTable::owned_by(AccountId owner, FileId before, std::size_t limit) {
  return sql_.all<FileRow>("SELECT * FROM file WHERE owner = ? AND id < ? ORDER BY id DESC LIMIT ?", owner,
                           before, limit);
}

void FileTable::insert(const FileRow& row) {
  clear_cache();
  const FileMetadata& metadata = row.file.metadata;
  sql_.execute("INSERT INTO file VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 0, ?)", row.file.id, metadata.name,
               metadata.media_type, metadata.size_bytes, metadata.width, metadata.height,
               metadata.preview_bytes, row.owner, row.unstored_bytes, row.expires_ms);
  charge(row.owner, static_cast<std::int64_t>(charged_bytes(metadata)));
}

void FileTable::update(const FileRow& row) {
  first_expiry_ms_.reset();
  sql_.execute("UPDATE file SET unstored_bytes = ?, uses = ?, expires_ms = ? WHERE id = ?",
               row.unstored_bytes, row.uses, row.expires_ms, row.file.id);
}

void FileTable::mark_deleted(const FileRow& row) {
  first_expiry_ms_.reset();
  sql_.execute("UPDATE file SET name = '', owner = 0, uses = 0, expires_ms = 0 WHERE id = ?", row.file.id);
  charge(row.owner, -static_cast<std::int64_t>(charged_bytes(row.file.metadata)));
}

std::optional<std::int64_t> FileTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_ =
        sql_.first<std::int64_t>("SELECT expires_ms FROM file WHERE uses = 0 ORDER BY expires_ms");
  }
  return *first_expiry_ms_;
}

std::size_t FileTable::erase_expired(std::int64_t now_ms, std::size_t budget) {
  // Apart from its chunks, an expired file costs four row changes: its own row is marked as deleted and then
  // erased, and the totals of its owner and of the cluster in table `space` are updated.
  constexpr std::size_t kRowsPerExpiredFile = 4;
  std::size_t rows = 0;
  while (rows + kRowsPerExpiredFile < budget && first_expiry_ms().value_or(INT64_MAX) <= now_ms) {
    const FileRow row = *sql_.first<FileRow>("SELECT * FROM file WHERE uses = 0 ORDER BY expires_ms, id");
    if (!row.file.is_deleted()) {
      mark_deleted(row);
    }
    rows += kRowsPerExpiredFile;
    rows += sql_.execute(
        "DELETE FROM chunk WHERE file = ?1 AND number IN (SELECT number FROM chunk WHERE file = ?1 ORDER BY "
        "number LIMIT ?2)",
        row.file.id, budget - rows);
    if (rows < budget) {
      sql_.execute("DELETE FROM file WHERE id = ?", row.file.id);
    }
    clear_cache();
  }
  return rows;
}

std::optional<base::ReferencedBlob> FileTable::chunk(FileId file, ChunkNumber number) {
  return sql_.first<base::ReferencedBlob>(
      "SELECT hash, size_bytes, stored FROM chunk WHERE file = ? AND number = ?", file, number);
}

void FileTable::put_chunk(FileId file, ChunkNumber number, const base::ReferencedBlob& blob) {
  blobs_changed_ = true;
  sql_.execute("INSERT OR REPLACE INTO chunk VALUES (?, ?, ?, ?, ?)", file, number,
               to_sql_blob(blob.hash.bytes), blob.size_bytes, blob.is_stored);
}

std::uint64_t FileTable::written_bytes(const File& file) {
  std::uint64_t written_bytes = 0;
  for (const auto number :
       sql_.all<ChunkNumber>("SELECT number FROM chunk WHERE file = ? AND stored ORDER BY number", file.id)) {
    written_bytes += number == chunk_at(written_bytes) ? chunk_size_bytes(file.metadata, number) : 0;
  }
  return written_bytes;
}

std::vector<base::ReferencedBlob> FileTable::blobs_in_bucket(unsigned bucket) {
  const std::string first(1, static_cast<char>(bucket));
  const std::string last = first + std::string(sizeof(base::BlobHash), '\xff');
  return sql_.all<base::ReferencedBlob>(
      "SELECT hash, size_bytes, max(stored) FROM chunk WHERE hash BETWEEN ? AND ? GROUP BY hash ORDER BY "
      "hash",
      SqlBlob{first}, SqlBlob{last});
}

std::vector<FileId> FileTable::files_with_blob(const base::BlobHash& hash, std::size_t limit) {
  // A file can contain the same chunk several times. GROUP BY merges those rows if they agree in `stored`,
  // and needs no sort because its columns are in the order of the index.
  return sql_.all<FileId>("SELECT file FROM chunk WHERE hash = ? GROUP BY size_bytes, stored, file LIMIT ?",
                          to_sql_blob(hash.bytes), limit);
}

bool FileTable::take_blobs_changed() {
  return std::exchange(blobs_changed_, false) &&
         sql_.first<int>("SELECT 1 FROM space WHERE account = ?", kWholeCluster);
}

void FileTable::add_use(FileHolder holder, std::size_t index, FileRow file, ConversationId conversation) {
  sql_.execute("INSERT INTO file_use VALUES (?, ?, ?, ?)", holder, index, file.file.id, conversation);
  ++file.uses;
  update(file);
}

std::size_t FileTable::release_uses(FileHolder holder, std::int64_t now_ms) {
  first_expiry_ms_.reset();
  const std::size_t files = sql_.execute(
      "UPDATE file SET uses = uses - 1, expires_ms = ? WHERE uses > 0 AND id IN (SELECT file FROM file_use "
      "WHERE holder = ?)",
      now_ms + base::kUnusedFileLifetime_ms, holder);
  return files + sql_.execute("DELETE FROM file_use WHERE holder = ?", holder);
}

std::vector<File> FileTable::used_by(FileHolder holder) {
  std::vector<File> files;
  for (const auto id :
       sql_.all<FileId>("SELECT file FROM file_use WHERE holder = ? ORDER BY place", holder)) {
    files.push_back(find(id).value_or(FileRow{.file = {.id = id}}).file);
  }
  return files;
}

FileId FileTable::picture_of(FileHolder holder) {
  const std::vector<File> files = used_by(holder);
  return files.empty() || files.front().is_deleted() ? FileId() : files.front().id;
}

std::vector<FileHolder> FileTable::holders_of(FileId file) {
  return sql_.all<FileHolder>("SELECT holder FROM file_use WHERE file = ? ORDER BY holder", file);
}

std::vector<MessageId> FileTable::messages_with_files(ConversationId conversation, MessageId before,
                                                      std::size_t limit) {
  if (conversation.is_none()) {
    return sql_.all<MessageId>(
        "SELECT holder FROM file_use WHERE holder < ? AND +place = 0 AND conversation != 0 ORDER BY holder "
        "DESC LIMIT ?",
        before, limit);
  }
  return sql_.all<MessageId>(
      "SELECT holder FROM file_use WHERE conversation = ? AND holder < ? AND place = 0 ORDER BY holder DESC "
      "LIMIT ?",
      conversation, before, limit);
}

FileSpace FileTable::space(AccountId account) {
  const auto used_bytes = [this](AccountId owner) {
    return sql_.first<std::uint64_t>("SELECT used_bytes FROM space WHERE account = ?", owner).value_or(0);
  };
  FileSpace space{{}, account.is_none() ? 0 : used_bytes(account), used_bytes(kWholeCluster)};
  for (const auto& [id, limit] : kLimitSettings) {
    space.limits.*limit =
        sql_.first<std::uint64_t>("SELECT value FROM setting WHERE id = ?", id).value_or(space.limits.*limit);
  }
  return space;
}

std::vector<SpaceRow> FileTable::space_by_account(AccountId after, std::size_t limit) {
  return sql_.all<SpaceRow>(
      "SELECT * FROM space WHERE account > ? AND used_bytes > 0 ORDER BY account LIMIT ?", after, limit);
}

void FileTable::set_limits(const FileLimits& limits) {
  for (const auto& [id, limit] : kLimitSettings) {
    sql_.execute("INSERT OR REPLACE INTO setting VALUES (?, ?)", id, limits.*limit);
  }
}

void FileTable::charge(AccountId account, std::int64_t delta_bytes) {
  for (const AccountId payer : {account, kWholeCluster}) {
    sql_.execute("INSERT INTO space VALUES (?1, ?2) ON CONFLICT DO UPDATE SET used_bytes = used_bytes + ?2",
                 payer, delta_bytes);
  }
}

}  // namespace parley::chat
