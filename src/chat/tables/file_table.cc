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

void FileTable::forget_cached() {
  first_expiry_ms_.reset();
  has_news_ = true;
}

std::optional<FileRow> FileTable::find(FileId id) {
  return sql_.first<FileRow>("SELECT * FROM file WHERE id = ? AND name != ''", id);
}

std::vector<FileRow> FileTable::of(AccountId owner, FileId before, std::size_t limit) {
  return sql_.all<FileRow>("SELECT * FROM file WHERE owner = ? AND id < ? ORDER BY id DESC LIMIT ?", owner,
                           before, limit);
}

void FileTable::insert(const FileRow& row) {
  forget_cached();
  const FileLabel& label = row.file.label;
  sql_.change("INSERT INTO file VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, 0, ?)", row.file.id, label.name,
              label.media_type, label.size_bytes, label.width, label.height, label.preview_bytes, row.owner,
              row.unstored_bytes, row.expires_ms);
  charge(row.owner, static_cast<std::int64_t>(charged_bytes(label)));
}

void FileTable::update(const FileRow& row) {
  first_expiry_ms_.reset();
  sql_.change("UPDATE file SET unstored_bytes = ?, uses = ?, expires_ms = ? WHERE id = ?", row.unstored_bytes,
              row.uses, row.expires_ms, row.file.id);
}

void FileTable::mark_gone(const FileRow& row) {
  first_expiry_ms_.reset();
  sql_.change("UPDATE file SET name = '', owner = 0, uses = 0, expires_ms = 0 WHERE id = ?", row.file.id);
  charge(row.owner, -static_cast<std::int64_t>(charged_bytes(row.file.label)));
}

std::optional<std::int64_t> FileTable::first_expiry_ms() {
  if (!first_expiry_ms_) {
    first_expiry_ms_ =
        sql_.first<std::int64_t>("SELECT expires_ms FROM file WHERE uses = 0 ORDER BY expires_ms");
  }
  return *first_expiry_ms_;
}

std::size_t FileTable::erase_expired(std::int64_t now_ms, std::size_t budget) {
  constexpr std::size_t kRowsOfFile = 4;  // Marking the file, two rows of `space`, and erasing the file.
  std::size_t rows = 0;
  while (rows + kRowsOfFile < budget && first_expiry_ms().value_or(INT64_MAX) <= now_ms) {
    const FileRow row = *sql_.first<FileRow>("SELECT * FROM file WHERE uses = 0 ORDER BY expires_ms, id");
    if (!row.file.is_gone()) {
      mark_gone(row);
    }
    rows += kRowsOfFile;
    rows += sql_.change(
        "DELETE FROM chunk WHERE file = ?1 AND number IN (SELECT number FROM chunk WHERE file = ?1 ORDER BY "
        "number LIMIT ?2)",
        row.file.id, budget - rows);
    if (rows < budget) {
      sql_.change("DELETE FROM file WHERE id = ?", row.file.id);
    }
    forget_cached();
  }
  return rows;
}

std::optional<base::NamedBlob> FileTable::chunk(FileId file, ChunkNumber number) {
  return sql_.first<base::NamedBlob>(
      "SELECT hash, size_bytes, stored FROM chunk WHERE file = ? AND number = ?", file, number);
}

void FileTable::put_chunk(FileId file, ChunkNumber number, const base::NamedBlob& blob) {
  has_news_ = true;
  sql_.change("INSERT OR REPLACE INTO chunk VALUES (?, ?, ?, ?, ?)", file, number, blob_of(blob.hash.bytes),
              blob.size_bytes, blob.is_stored);
}

std::uint64_t FileTable::written_bytes(const File& file) {
  std::uint64_t written_bytes = 0;
  for (const auto number :
       sql_.all<ChunkNumber>("SELECT number FROM chunk WHERE file = ? AND stored ORDER BY number", file.id)) {
    written_bytes += number == chunk_at(written_bytes) ? bytes_of_chunk(file.label, number) : 0;
  }
  return written_bytes;
}

std::vector<base::NamedBlob> FileTable::blobs_on(unsigned shelf) {
  const std::string first(1, static_cast<char>(shelf));
  const std::string last = first + std::string(sizeof(base::BlobHash), '\xff');
  return sql_.all<base::NamedBlob>(
      "SELECT hash, size_bytes, max(stored) FROM chunk WHERE hash BETWEEN ? AND ? GROUP BY hash ORDER BY "
      "hash",
      Blob{first}, Blob{last});
}

std::vector<FileId> FileTable::with_blob(const base::BlobHash& hash, std::size_t limit) {
  // Grouping in the order of the index drops a file's repeated chunks without sorting.
  return sql_.all<FileId>("SELECT file FROM chunk WHERE hash = ? GROUP BY size_bytes, stored, file LIMIT ?",
                          blob_of(hash.bytes), limit);
}

bool FileTable::take_news() {
  return std::exchange(has_news_, false) &&
         sql_.first<int>("SELECT 1 FROM space WHERE account = ?", kWholeCluster);
}

void FileTable::use(Holder holder, std::size_t place, FileRow file, ConversationId conversation) {
  sql_.change("INSERT INTO file_use VALUES (?, ?, ?, ?)", holder, place, file.file.id, conversation);
  ++file.uses;
  update(file);
}

std::size_t FileTable::release(Holder holder, std::int64_t now_ms) {
  first_expiry_ms_.reset();
  const std::size_t files = sql_.change(
      "UPDATE file SET uses = uses - 1, expires_ms = ? WHERE uses > 0 AND id IN (SELECT file FROM file_use "
      "WHERE holder = ?)",
      now_ms + base::kUnusedFileLifetime_ms, holder);
  return files + sql_.change("DELETE FROM file_use WHERE holder = ?", holder);
}

std::vector<File> FileTable::used_by(Holder holder) {
  std::vector<File> files;
  for (const auto id :
       sql_.all<FileId>("SELECT file FROM file_use WHERE holder = ? ORDER BY place", holder)) {
    files.push_back(find(id).value_or(FileRow{.file = {.id = id}}).file);
  }
  return files;
}

FileId FileTable::picture_of(Holder holder) {
  const std::vector<File> files = used_by(holder);
  return files.empty() || files.front().is_gone() ? FileId() : files.front().id;
}

std::vector<Holder> FileTable::holders_of(FileId file) {
  return sql_.all<Holder>("SELECT holder FROM file_use WHERE file = ? ORDER BY holder", file);
}

std::vector<MessageId> FileTable::messages(ConversationId conversation, MessageId before, std::size_t limit) {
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
  const auto used_bytes = [this](AccountId by) {
    return sql_.first<std::uint64_t>("SELECT used_bytes FROM space WHERE account = ?", by).value_or(0);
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
    sql_.change("INSERT OR REPLACE INTO setting VALUES (?, ?)", id, limits.*limit);
  }
}

void FileTable::charge(AccountId account, std::int64_t more_bytes) {
  for (const AccountId to : {account, kWholeCluster}) {
    sql_.change("INSERT INTO space VALUES (?1, ?2) ON CONFLICT DO UPDATE SET used_bytes = used_bytes + ?2",
                to, more_bytes);
  }
}

}  // namespace parley::chat
