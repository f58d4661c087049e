// Private to chat: files, their chunks, what uses them, and the space that they take.
#pragma once

#include <optional>
#include <vector>

#include "chat/files.h"
#include "chat/statements.h"

namespace parley::chat {

struct FileRow {
  File file;
  AccountId owner;
  std::uint64_t unstored_bytes = 0;
  std::uint32_t uses = 0;
  std::int64_t expires_ms = 0;  // counts while nothing uses it
};

struct SpaceRow {
  AccountId account;
  std::uint64_t used_bytes = 0;
};

// What uses files: a message, or an account or a room with its picture. Each is a position of its own.
using Holder = base::StrongId<struct HolderTag>;
[[nodiscard]] Holder holder(auto id) { return Holder(id.value()); }

[[nodiscard]] inline std::uint64_t charged_bytes(const FileLabel& file) {
  return std::max(base::kMinChargedBytes, file.size_bytes + file.preview_bytes);
}

class FileTable {
 public:
  FileTable(SQLite::Database& db, const StateFormat& format) : sql_(db, format, StateFormat::files) {}
  void forget_cached();

  // Not one that is gone.
  [[nodiscard]] std::optional<FileRow> find(FileId id);
  // Returns the newest files first.
  [[nodiscard]] std::vector<FileRow> of(AccountId owner, FileId before, std::size_t limit);
  void insert(const FileRow& row);
  // Its numbers.
  void update(const FileRow& row);
  // Its space is free at once; its rows are left to a sweep (rule 9).
  void mark_gone(const FileRow& row);
  // Kept in memory.
  [[nodiscard]] std::optional<std::int64_t> first_expiry_ms();
  // How many rows, at most `budget`.
  std::size_t erase_expired(std::int64_t now_ms, std::size_t budget);

  [[nodiscard]] std::optional<base::NamedBlob> chunk(FileId file, ChunkNumber number);
  void put_chunk(FileId file, ChunkNumber number, const base::NamedBlob& blob);
  [[nodiscard]] std::uint64_t written_bytes(const File& file);
  [[nodiscard]] std::vector<base::NamedBlob> blobs_on(unsigned shelf);
  // May include deleted files that no sweep has removed yet.
  [[nodiscard]] std::vector<FileId> with_blob(const base::BlobHash& hash, std::size_t limit);
  // Whether other blobs may be named than when this was last asked.
  [[nodiscard]] bool take_news();

  void use(Holder holder, std::size_t place, FileRow file, ConversationId conversation);
  // How many rows.
  std::size_t release(Holder holder, std::int64_t now_ms);
  [[nodiscard]] std::vector<File> used_by(Holder holder);
  [[nodiscard]] FileId picture_of(Holder holder);
  // Returns the holders in ascending order, also after the file was deleted.
  [[nodiscard]] std::vector<Holder> holders_of(FileId file);
  // Those with files, newest first. No conversation: of all.
  [[nodiscard]] std::vector<MessageId> messages(ConversationId conversation, MessageId before,
                                                std::size_t limit);

  [[nodiscard]] FileSpace space(AccountId account);
  // Returns, in id order, the accounts that use any space.
  [[nodiscard]] std::vector<SpaceRow> space_by_account(AccountId after, std::size_t limit);
  void set_limits(const FileLimits& limits);

 private:
  void charge(AccountId account, std::int64_t more_bytes);

  Statements sql_;
  std::optional<std::optional<std::int64_t>> first_expiry_ms_;
  bool has_news_ = true;
};

}  // namespace parley::chat
