#include "exporter/unpacked_backup.h"

#include <fmt/format.h>
#include <sodium.h>
#include <unistd.h>

#include <utility>

#include "base/os/read_file.h"
#include "blobs/blob_files.h"

namespace parley::exporter {
namespace {

constexpr const char* kStateFile = "/state.db";

}  // namespace

UnpackedBackup::UnpackedBackup(base::TemporaryFolder folder, OutputFile state)
    : folder_(std::move(folder)), state_(std::move(state)) {}

Result<UnpackedBackup> UnpackedBackup::create(const std::string& parent) {
  if (sodium_init() < 0) {
    return std::unexpected("cannot initialize libsodium");
  }
  auto folder = base::TemporaryFolder::create("backup", parent);
  auto state = folder ? OutputFile::create(folder->path() + kStateFile) : std::unexpected(folder.error());
  if (!state) {
    return std::unexpected(state.error());
  }
  return UnpackedBackup(*std::move(folder), *std::move(state));
}

Status UnpackedBackup::add(std::string_view bytes, std::uint64_t offset_bytes,
                           const backup::Contents& contents) {
  if (offset_bytes >= contents.state_bytes) {
    return write_whole_file(blob_path(blobs::make_blob(std::string(bytes)).hash), bytes);
  }
  const Status written = state_.write(bytes);
  const bool is_state_complete = offset_bytes + bytes.size() == contents.state_bytes;
  return written && is_state_complete ? state_.close() : written;
}

std::string UnpackedBackup::state_path() const { return folder_.path() + kStateFile; }

Result<std::optional<std::string>> UnpackedBackup::read_blob(const base::BlobHash& hash) const {
  auto bytes = base::read_regular_file(blob_path(hash));
  if (bytes) {
    return *std::move(bytes);
  }
  if (bytes.error().kind == base::ReadFailure::Kind::not_found) {
    return std::nullopt;
  }
  return std::unexpected(fmt::format("cannot read {}: {}", blob_path(hash), bytes.error().error.message()));
}

void UnpackedBackup::delete_blob(const base::BlobHash& hash) const { ::unlink(blob_path(hash).c_str()); }

std::string UnpackedBackup::blob_path(const base::BlobHash& hash) const {
  return fmt::format("{}/{:02x}", folder_.path(), fmt::join(hash.bytes, ""));
}

}  // namespace parley::exporter
