// FakeSource is a backup source that holds a made-up state and blobs in memory.
#pragma once

#include <sodium.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "backup/backup_source.h"
#include "backup_repository/backup_reader.h"

namespace parley::backup_repository {

struct FakeChat {
  std::string state = "the state";
  std::set<std::string> blobs;
  bool operator==(const FakeChat&) const = default;
};

// Returns the blobs "blob FIRST", "blob FIRST+1" and so on, each padded to at least `size_bytes`.
inline std::set<std::string> numbered_blobs(int first, int count, std::size_t size_bytes = 0) {
  std::set<std::string> blobs;
  for (int number = first; number < first + count; ++number) {
    std::string blob = "blob " + std::to_string(number);
    blob.resize(std::max(blob.size(), size_bytes), '.');
    blobs.insert(blob);
  }
  return blobs;
}

class FakeSource final : public backup::Source {
 public:
  FakeSource(const FakeChat& chat, base::ClusterId cluster_id, std::uint64_t position)
      : state_(chat.state),
        contents_{.cluster_id = cluster_id,
                  .position = base::Position(position),
                  .state_bytes = chat.state.size(),
                  .blobs = chat.blobs.size()} {
    for (const std::string& blob : chat.blobs) {
      blobs_[hash_of(blob)] = blob;
      contents_.blob_bytes += blob.size();
    }
  }

  static base::BlobHash hash_of(const std::string& blob) {
    base::BlobHash hash;
    crypto_generichash(hash.bytes.data(), hash.bytes.size(),
                       reinterpret_cast<const unsigned char*>(blob.data()), blob.size(), nullptr, 0);
    return hash;
  }

  [[nodiscard]] const backup::Contents& contents() const override { return contents_; }
  std::expected<std::string, std::string> read_state(std::uint64_t offset_bytes,
                                                     std::uint64_t size_bytes) override {
    return state_.substr(offset_bytes, size_bytes);
  }
  backup::Status visit_blobs(const std::function<bool(const base::ReferencedBlob&)>& visit) override {
    ++blob_scans;
    for (const auto& [hash, blob] : blobs_) {
      if (!visit({hash, static_cast<std::uint32_t>(blob.size()), true})) {
        break;
      }
    }
    return {};
  }
  std::expected<std::string, std::string> read_blob(const base::BlobHash& hash,
                                                    const std::stop_token&) override {
    ++blob_reads;
    return lost_blobs.contains(blobs_.at(hash)) ? "" : blobs_.at(hash);
  }

  std::atomic<int> blob_reads{0};
  std::atomic<int> blob_scans{0};
  std::set<std::string> lost_blobs;  // No node has these blobs.

 private:
  std::string state_;
  std::map<base::BlobHash, std::string> blobs_;
  backup::Contents contents_;
};

// Reads a backup back into a FakeChat. An empty `name` means the newest backup.
inline Result<FakeChat> restore_fake_chat(const RepositoryAccess& access, const std::string& name = {},
                                          LostBlobs lost_blobs = LostBlobs::fail) {
  FakeChat chat{.state = {}};
  const auto sink = [&chat](std::string_view bytes, std::uint64_t offset_bytes,
                            const backup::Contents& contents) {
    if (offset_bytes < contents.state_bytes) {
      chat.state += bytes;
    } else {
      chat.blobs.emplace(bytes);
    }
    return backup::Status();
  };
  const auto repository = Repository::open(access, {});
  const auto chosen = repository ? choose_backup(*repository, name) : std::unexpected(repository.error());
  const auto read =
      chosen ? read_backup(*repository, *chosen, sink, lost_blobs) : std::unexpected(chosen.error());
  return read ? Result<FakeChat>(chat) : std::unexpected(read.error());
}

// Returns the error's message, or "success", which makes a failed expectation easy to read.
template <class T>
std::string outcome_of(const Result<T>& result) {
  return result ? "success" : result.error().message;
}

}  // namespace parley::backup_repository
