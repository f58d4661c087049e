// FileCopier copies attached files to the destination, either out of the export or from Slack's file server.
// Not thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "importer/archive/archive.h"
#include "importer/destination/destination.h"
#include "importer/model/counts.h"
#include "importer/model/types.h"
#include "outbound/sender.h"

namespace parley::importer {

// Says what happens to the files to which a Slack export has only links.
enum class Downloads : std::uint8_t {
  required,  // A failed download stops the import, unless Slack responds that the file no longer exists.
  optional,  // A file whose download fails is skipped.
  none,      // All these files are skipped.
};

struct FileOptions {
  bool is_dry_run = false;  // If true, the FileCopier neither reads nor downloads any file.
  Downloads downloads = Downloads::required;
  std::string slack_token;  // If not empty, downloads send this access token.
};

class FileCopier {
 public:
  FileCopier(const Archive& archive, outbound::Sender& sender, Destination& destination, FileOptions options);

  // Returns the id of the new file, or no id if its download was skipped or Slack no longer has the file.
  [[nodiscard]] Result<chat::FileId> copy(const File& file, chat::AccountId owner, Counts& counts);

 private:
  // Returns nullopt if Slack no longer has the file.
  [[nodiscard]] Result<std::optional<std::string>> download(const File& file);
  [[nodiscard]] Result<chat::FileId> create(const File& file, std::uint64_t size_bytes, chat::AccountId owner,
                                            Counts& counts);
  [[nodiscard]] Result<chat::FileId> copy_from_slack(const File& file, chat::AccountId owner, Counts& counts);
  [[nodiscard]] Status upload_from_archive(const File& file, chat::FileId id);

  const Archive& archive_;
  outbound::Sender& sender_;
  Destination& destination_;
  FileOptions options_;
};

}  // namespace parley::importer
