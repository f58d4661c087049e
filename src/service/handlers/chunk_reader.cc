#include "service/handlers/chunk_reader.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/bearer_token.h"
#include "service/common_errors.h"

namespace parley::service {
namespace {

constexpr std::size_t kMaxBufferedChunks = 4;
// One access check covers at most this many chunks and this much time. A download therefore ends soon after
// the caller has lost access to the file, even if the client is slow.
constexpr std::uint64_t kChunksPerLookup = 32;
constexpr std::chrono::seconds kLookupLifetime{1};

base::Result<std::vector<base::BlobHash>> chunk_hashes(chat::Reader& reader, chat::AccountId caller,
                                                       const FileRead& read, std::uint64_t offset_bytes) {
  std::vector<base::BlobHash> hashes;
  for (offset_bytes -= offset_bytes % base::kChunkBytes;
       offset_bytes < read.offset_bytes + read.size_bytes && hashes.size() < kChunksPerLookup;
       offset_bytes += base::kChunkBytes) {
    const auto hash = reader.chunk(caller, read.file, chat::chunk_at(offset_bytes), read.room_preview);
    if (!hash || !hash->has_value()) {
      return std::unexpected(hash ? chat::error_of(chat::Verdict::no_such_chunk) : hash.error());
    }
    hashes.push_back(**hash);
  }
  return hashes;
}

base::Result<EncodedResponse> charge_chunk(ResponseBudget& budget, std::string bytes) {
  auto charge = budget.try_charge_read(bytes.size());
  if (!charge) {
    return std::unexpected(overloaded());
  }
  return EncodedResponse(std::move(bytes), *std::move(charge));
}

}  // namespace

std::shared_ptr<ChunkReader> Service::read_file(FileRead read) {
  return std::make_shared<ChunkReader>(state_, std::move(read));
}

ChunkReader::ChunkReader(std::shared_ptr<Service::State> service, FileRead read)
    : service_(std::move(service)),
      read_(std::move(read)),
      next_offset_bytes_(read_.offset_bytes),
      end_offset_bytes_(read_.offset_bytes + read_.size_bytes) {}

std::optional<base::Result<std::string>> ChunkReader::try_next(const Wake& wake) {
  is_awaited_ = chunks_.empty() || !chunks_.front()->result;
  if (is_awaited_) {
    start_reads(wake);
    return std::nullopt;
  }
  auto chunk = *std::move(chunks_.front()->result);
  chunks_.pop_front();
  if (!chunk) {
    return std::unexpected(std::move(chunk).error());
  }
  start_reads(wake);
  return std::move(chunk->bytes);
}

void ChunkReader::start_reads(const Wake& wake) {
  if (hashes_expire_at_ <= std::chrono::steady_clock::now()) {
    hashes_.clear();
  }
  while (next_offset_bytes_ < end_offset_bytes_ && chunks_.size() < kMaxBufferedChunks && !is_looking_up_) {
    // If the caller is already waiting for this chunk, read the chunk without a permit. Every download thus
    // makes progress, even when all permits are taken.
    auto permit =
        is_awaited_ && chunks_.empty() ? node::Permit() : node::Permit::try_acquire(read_.read_ahead_permits);
    if (!permit) {
      return;
    }
    if (hashes_.empty()) {
      look_up_hashes(wake);
    } else {
      read_chunk(*std::move(permit), wake);
    }
  }
}

void ChunkReader::read_chunk(node::Permit permit, const Wake& wake) {
  const std::uint64_t skipped_bytes = next_offset_bytes_ % base::kChunkBytes;
  const std::uint64_t size_bytes =
      std::min(base::kChunkBytes - skipped_bytes, end_offset_bytes_ - next_offset_bytes_);
  next_offset_bytes_ += size_bytes;
  const base::BlobHash hash = hashes_.front();
  hashes_.pop_front();
  const auto chunk = chunks_.emplace_back(std::make_shared<Chunk>(Chunk{.permit = std::move(permit)}));
  auto on_data = [self = shared_from_this(), chunk, skipped_bytes, size_bytes,
                  wake](const base::Result<base::Payload>& data) {
    const auto encode = [&] {
      return self->read_.encode(data->view().substr(std::min(skipped_bytes, data->size_bytes()), size_bytes));
    };
    auto result =
        data ? charge_chunk(*self->service_->response_budget, encode()) : std::unexpected(data.error());
    self->read_.executor->post([chunk, result = std::move(result), wake]() mutable {
      chunk->result = std::move(result);
      wake();
    });
  };
  service_->node.blobs().get(hash, bounded_deadline(std::nullopt), std::move(on_data));
}

void ChunkReader::look_up_hashes(const Wake& wake) {
  is_looking_up_ = true;
  const auto done = [self = shared_from_this(), wake](Hashes hashes) {
    self->read_.executor->post([self, wake, hashes = std::move(hashes)] { self->on_hashes(hashes, wake); });
  };
  const auto session = session_from_token(service_->node, read_.authorization);
  if (!session || service_->stopping) {
    done(std::unexpected(session ? shutting_down() : session.error()));
    return;
  }
  read_with_session(
      *service_, *session, bounded_deadline(std::nullopt), read_.is_stale,
      [this, done, offset_bytes = next_offset_bytes_](chat::Reader& reader, const chat::SessionInfo& caller,
                                                      const node::AsOf&) {
        done(chunk_hashes(reader, caller.account, read_, offset_bytes));
      },
      [done](base::Error error) { done(std::unexpected(std::move(error))); });
}

void ChunkReader::on_hashes(const Hashes& hashes, const Wake& wake) {
  is_looking_up_ = false;
  if (hashes) {
    hashes_.assign(hashes->begin(), hashes->end());
    hashes_expire_at_ = std::chrono::steady_clock::now() + kLookupLifetime;
    start_reads(wake);
    return;
  }
  // Queue the error behind the chunks that are already being read, and start no further reads.
  chunks_.push_back(std::make_shared<Chunk>(Chunk{.result = std::unexpected(hashes.error())}));
  end_offset_bytes_ = next_offset_bytes_;
  wake();
}

}  // namespace parley::service
