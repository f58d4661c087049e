// A ChatExport converts one backup into an export of the whole chat. Pass the backup's pieces to
// add_backup_piece(), and call finish() once the backup's checksum has been verified.
//
// The export is written in a temporary folder beside its destination, and is renamed when it is complete and
// synced. So the destination never holds an unfinished export. Destroying an unfinished ChatExport deletes
// the temporary folder, and leaves nothing behind. Errors are messages for the operator. The calls block. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "backup/backup_format.h"
#include "base/os/temporary_folder.h"
#include "exporter/unpacked_backup.h"

namespace parley::exporter {

struct ExportSummary {
  std::uint64_t people = 0;
  std::uint64_t conversations = 0;
  std::uint64_t messages = 0;
  std::uint64_t files = 0;
  std::uint64_t file_bytes = 0;
  // The files that the export refers to, but whose bytes were not in the backup. Each is described by its
  // name and its id.
  std::vector<std::string> missing_files;
};

class ChatExport {
 public:
  // Receives the log position of the last message written. Dividing it by the backup's position gives an
  // estimate of the progress.
  using ProgressListener = std::function<void(base::Position position)>;

  // Fails if `destination` exists.
  [[nodiscard]] static Result<ChatExport> begin(const std::string& destination);

  // The parameters are those of backup::Unpacker::Sink.
  [[nodiscard]] Status add_backup_piece(std::string_view bytes, std::uint64_t offset_bytes,
                                        const backup::Contents& contents);
  // Writes the export, and moves it to its destination.
  [[nodiscard]] Result<ExportSummary> finish(const backup::Contents& contents, const std::stop_token& stop,
                                             const ProgressListener& on_progress) &&;

 private:
  ChatExport(std::string destination, base::TemporaryFolder work_folder, UnpackedBackup backup);

  std::string destination_;
  // Holds the unfinished export and the unpacked backup, each in a sub-folder of its own. The backup contains
  // password hashes, so it must stay outside the sub-folder that becomes the export.
  base::TemporaryFolder work_folder_;
  UnpackedBackup backup_;
};

}  // namespace parley::exporter
