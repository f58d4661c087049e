// FileTable stores the files and the hashes of their chunks. It also records which messages, accounts and
// rooms use each file, and how much space each account's files take. These tables exist from state format 3
// on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <vector>

#include "chat/model/file_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

struct FileRow {
  File file;
  AccountId owner;
  std::uint64_t unstored_bytes = 0;  // The bytes that remain to be uploaded. Zero for a complete file.
  std::uint32_t uses = 0;
  std::int64_t expires_ms = 0;  // In cluster time. Applies only while `uses` is 0.
};

struct SpaceRow {
  AccountId account;
  std::uint64_t used_bytes = 0;
};

// The id of something that uses files: a message with attachments, or an account or room with a picture.
// These ids cannot collide, because each is the position of a different entry.
using FileHolder = base::StrongId<struct FileHolderTag>;
[[nodiscard]] FileHolder holder(auto id) { return FileHolder(id.value()); }

// Returns how much the file counts towards the limits on file space.
[[nodiscard]] inline std::uint64_t charged_bytes(const FileMetadata& file) {
  return std::max(base::kMinChargedBytes, file.size_bytes + file.preview_bytes);
}

class FileTable {
 public:
  FileTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::v3_files) {}
  void clear_cache();

  // Returns nullopt if the file does not exist or was deleted.
  [[nodiscard]] std::optional<FileRow> find(FileId id);
  // Returns up to `limit` of the owner's files with an id below `before`, newest first.
  [[nodiscard]] std::vector<FileRow> owned_by(AccountId owner, FileId before, std::size_t limit);
  void insert(const FileRow& row);
  // Writes only `unstored_bytes`, `uses` and `expires_ms`.
  void update(const FileRow& row);
  // Marks the file as deleted, and at once subtracts its size from the space that its owner uses. A later
  // Sweep erases its rows (rule 9).
  void mark_deleted(const FileRow& row);
  // Returns the cluster time at which the next unused file expires. A deleted file counts as expired. The
  // result is cached.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();
  // Erases expired and deleted files with their chunks. Returns the number of rows touched, which is at most
  // `budget`.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t budget);

  [[nodiscard]] std::optional<base::ReferencedBlob> chunk(FileId file, ChunkNumber number);
  void put_chunk(FileId file, ChunkNumber number, const base::ReferencedBlob& blob);
  // Returns how many bytes are stored from the start of the file, up to the first gap.
  [[nodiscard]] std::uint64_t written_bytes(const File& file);
  // Returns, in hash order, the blobs that any chunk refers to and whose hash begins with the byte `bucket`.
  [[nodiscard]] std::vector<base::ReferencedBlob> blobs_in_bucket(unsigned bucket);
  // Returns up to `limit` ids of files that contain the blob. The list may repeat a file, and may include
  // deleted files that no Sweep has erased yet.
  [[nodiscard]] std::vector<FileId> files_with_blob(const base::BlobHash& hash, std::size_t limit);
  // Returns whether the set of referenced blobs may have changed since the previous call. Always returns
  // false if the chat has never had a file.
  [[nodiscard]] bool take_blobs_changed();

  // Records that `holder` uses the file as its attachment number `index`. `conversation` is none if the file
  // is the picture of an account or a room.
  void add_use(FileHolder holder, std::size_t index, FileRow file, ConversationId conversation);
  // Ends all of the holder's uses of files. A file that is then unused expires after
  // base::kUnusedFileLifetime_ms. Returns the number of rows changed.
  std::size_t release_uses(FileHolder holder, std::int64_t now_ms);
  [[nodiscard]] std::vector<File> used_by(FileHolder holder);
  [[nodiscard]] FileId picture_of(FileHolder holder);
  // Returns the messages, accounts and rooms that use the file, in id order. They are still listed after the
  // file has been deleted.
  [[nodiscard]] std::vector<FileHolder> holders_of(FileId file);
  // Returns the messages with attachments, newest first. If `conversation` is none, searches all
  // conversations.
  [[nodiscard]] std::vector<MessageId> messages_with_files(ConversationId conversation, MessageId before,
                                                           std::size_t limit);

  [[nodiscard]] FileSpace space(AccountId account);
  // Returns, in id order, the accounts that use any space.
  [[nodiscard]] std::vector<SpaceRow> space_by_account(AccountId after, std::size_t limit);
  void set_limits(const FileLimits& limits);

 private:
  void charge(AccountId account, std::int64_t delta_bytes);

  Statements sql_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
  bool blobs_changed_ = true;
};

}  // namespace parley::chat
