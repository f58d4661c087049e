// CopiedState offers a finished copy of the state, together with the node's blobs, as the source of a backup.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>

#include "backup/backup_source.h"
#include "node/api/chat_node.h"
#include "wal/file_system.h"

namespace parley::node {

class CopiedState final : public backup::Source {
 public:
  // The copy need not exist until open() is called. The destructor calls `release`, which should delete the
  // copy's file.
  CopiedState(BlobAccess& blobs, chat::StateOptions copy, std::function<void()> release)
      : blobs_(blobs), copy_(std::move(copy)), release_(std::move(release)) {}
  ~CopiedState() override;
  CopiedState(const CopiedState&) = delete;
  CopiedState& operator=(const CopiedState&) = delete;

  // Verifies every row of the copy, and determines contents(). Call this once, before the other methods.
  [[nodiscard]] backup::Status open(wal::FileSystem& files, std::uint64_t size_bytes,
                                    std::uint64_t created_unix_ms, const std::stop_token& stop);

  [[nodiscard]] const backup::Contents& contents() const override { return contents_; }
  [[nodiscard]] std::expected<std::string, std::string> read_state(std::uint64_t offset_bytes,
                                                                   std::uint64_t size_bytes) override;
  [[nodiscard]] backup::Status visit_blobs(
      const std::function<bool(const base::ReferencedBlob&)>& visit) override;
  [[nodiscard]] std::expected<std::string, std::string> read_blob(const base::BlobHash& hash,
                                                                  const std::stop_token& stop) override;

 private:
  BlobAccess& blobs_;
  const chat::StateOptions copy_;
  const std::function<void()> release_;
  backup::Contents contents_;
  std::mutex file_mutex_;  // Only one thread may use a wal::File at a time.
  std::unique_ptr<wal::File> file_;
};

}  // namespace parley::node
