#include "node/recovery/copied_state.h"

#include <chrono>
#include <thread>

#include "chat/integrity/state_inspection.h"
#include "node/recovery/await_callback.h"

namespace parley::node {

CopiedState::~CopiedState() {
  file_.reset();
  release_();
}

backup::Status CopiedState::open(wal::FileSystem& files, std::uint64_t size_bytes,
                                 std::uint64_t created_unix_ms, const std::stop_token& stop) {
  const auto inspected = chat::inspect_state(copy_, stop);
  if (!inspected || inspected->cluster_id.is_none()) {
    return std::unexpected(inspected ? "this node has no data yet" : inspected.error().what);
  }
  contents_ = {.cluster_id = inspected->cluster_id,
               .position = inspected->applied,
               .created_unix_ms = created_unix_ms,
               .state_bytes = size_bytes,
               .hash_version = static_cast<std::uint64_t>(inspected->hash.version),
               .hash = inspected->hash.value};
  auto file = files.open(copy_.path);
  if (!file) {
    return std::unexpected(file.error().describe());
  }
  file_ = *std::move(file);
  const backup::Status counted = visit_blobs([&](const base::ReferencedBlob& blob) {
    ++contents_.blobs;
    contents_.blob_bytes += blob.size_bytes;
    return !stop.stop_requested();
  });
  return stop.stop_requested() ? std::unexpected("the check of the state was interrupted") : counted;
}

std::expected<std::string, std::string> CopiedState::read_state(std::uint64_t offset_bytes,
                                                                std::uint64_t size_bytes) {
  const std::scoped_lock lock(file_mutex_);
  auto bytes = file_->read_at(offset_bytes, size_bytes);
  if (!bytes || bytes->size() != size_bytes) {
    return std::unexpected(bytes ? "the copy of the state is truncated" : bytes.error().describe());
  }
  return *std::move(bytes);
}

backup::Status CopiedState::visit_blobs(const std::function<bool(const base::ReferencedBlob&)>& visit) {
  const auto visited = chat::visit_blobs(copy_, visit);
  return visited ? backup::Status() : std::unexpected(visited.error().what);
}

std::expected<std::string, std::string> CopiedState::read_blob(const base::BlobHash& hash,
                                                               const std::stop_token& stop) {
  constexpr std::chrono::seconds kBlobTimeout{5};
  constexpr std::chrono::milliseconds kPauseWhenOverloaded{100};
  // A read is retried while the node is overloaded, so that a burst of downloads by clients does not end a
  // backup that has run for hours.
  constexpr int kMaxAttempts = 50;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    const auto data = await_callback<base::Result<base::Payload>>(stop, [&](auto done) {
      blobs_.get(hash, std::chrono::steady_clock::now() + kBlobTimeout, std::move(done));
    });
    if (!data || stop.stop_requested()) {
      return std::unexpected("the node is stopping");
    }
    if (*data || data->error().code != base::Code::resource_exhausted) {
      return std::string(*data ? (*data)->view() : "");
    }
    std::this_thread::sleep_for(kPauseWhenOverloaded);
  }
  return std::unexpected("the node is overloaded");
}

}  // namespace parley::node
