// FileAssembler rebuilds the uploaded files in the export's folder `files`. It reads their blobs from an
// UnpackedBackup, which is a temporary copy of a backup. After writing a file, it deletes that file's blobs
// from the copy, unless another file uses them too. That way the disk need not hold all files twice. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <stop_token>
#include <string>

#include "chat/query/whole_chat_reader.h"
#include "exporter/unpacked_backup.h"

namespace parley::exporter {

inline constexpr const char* kFilesFolder = "files";

class FileAssembler {
 public:
  FileAssembler(std::string export_folder, UnpackedBackup& backup, chat::WholeChatReader& reader,
                std::stop_token stop);

  // Writes the file unless an earlier call has done so, and returns its path relative to the export's folder.
  // Returns nullopt if the backup lacks one of the file's blobs.
  [[nodiscard]] Result<std::optional<std::string>> assemble(const chat::File& file);

  [[nodiscard]] std::uint64_t written_files() const { return written_files_; }
  [[nodiscard]] std::uint64_t written_bytes() const { return written_bytes_; }
  // Returns the names of the files for which assemble() has returned nullopt.
  [[nodiscard]] const std::map<chat::FileId, std::string>& missing_files() const { return missing_files_; }

 private:
  // Returns false if a blob is missing. The file at `path` is then incomplete.
  [[nodiscard]] Result<bool> join_blobs(const std::vector<chat::FileChunk>& chunks, const std::string& path);

  const std::string export_folder_;
  UnpackedBackup& backup_;
  chat::WholeChatReader& reader_;
  const std::stop_token stop_;
  std::uint64_t written_files_ = 0;
  std::uint64_t written_bytes_ = 0;
  std::map<chat::FileId, std::string> missing_files_;
};

}  // namespace parley::exporter
