// UnpackedBackup stores the state and the blobs of a backup as files in a temporary folder, which the
// destructor deletes. Errors are messages for the operator. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "backup/backup_format.h"
#include "base/blob_hash.h"
#include "base/os/temporary_folder.h"
#include "exporter/output_file.h"

namespace parley::exporter {

class UnpackedBackup {
 public:
  // Creates the temporary folder in `parent`.
  [[nodiscard]] static Result<UnpackedBackup> create(const std::string& parent);

  // Stores the next piece of the backup. The parameters are those of backup::Unpacker::Sink.
  [[nodiscard]] Status add(std::string_view bytes, std::uint64_t offset_bytes,
                           const backup::Contents& contents);

  [[nodiscard]] std::string state_path() const;
  // Returns nullopt if the backup lacks the blob.
  [[nodiscard]] Result<std::optional<std::string>> read_blob(const base::BlobHash& hash) const;
  void delete_blob(const base::BlobHash& hash) const;

 private:
  UnpackedBackup(base::TemporaryFolder folder, OutputFile state);
  [[nodiscard]] std::string blob_path(const base::BlobHash& hash) const;

  base::TemporaryFolder folder_;
  OutputFile state_;
};

}  // namespace parley::exporter
