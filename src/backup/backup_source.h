// Source is the data for one backup: a verified copy of a node's state, and access to the blobs that the copy
// refers to. Errors are messages for the operator. The methods block, and may be called from several threads
// at once.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "backup/backup_format.h"
#include "base/blob_hash.h"

namespace parley::backup {

class Source {
 public:
  virtual ~Source() = default;

  // Describes the copy of the state that is being backed up. `missing_blobs` is 0, because no blob has been
  // read yet.
  [[nodiscard]] virtual const Contents& contents() const = 0;
  // Returns exactly `size_bytes` of the state file.
  [[nodiscard]] virtual std::expected<std::string, std::string> read_state(std::uint64_t offset_bytes,
                                                                           std::uint64_t size_bytes) = 0;
  // Calls `visit` once for each blob, until `visit` returns false. Skips blobs that were still being uploaded
  // when the state was copied. Does not read the blobs' bytes.
  [[nodiscard]] virtual Status visit_blobs(const std::function<bool(const base::ReferencedBlob&)>& visit) = 0;
  // Returns the blob's bytes, or an empty string if neither a reachable node nor the file store supplies an
  // intact copy.
  [[nodiscard]] virtual std::expected<std::string, std::string> read_blob(const base::BlobHash& hash,
                                                                          const std::stop_token& stop) = 0;
};

// Says why a Source could not be opened.
struct SourceError {
  std::string message;
  bool is_disk_full = false;  // The node's data disk has too little free space for a copy of the state.
};

using SourceResult = std::expected<std::unique_ptr<Source>, SourceError>;

}  // namespace parley::backup
