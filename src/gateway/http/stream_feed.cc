#include "gateway/http/stream_feed.h"

#include <utility>

#include "service/common_errors.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kFillBytes = 64UL * 1024;  // fill() stops after moving this much from the outbox.

}  // namespace

StreamFeed::~StreamFeed() {
  handle_.reset();  // Stop the producer before closing its outbox.
  outbox_->close();
}

void StreamFeed::set_stream_handle(std::unique_ptr<service::StreamHandle> handle) {
  if (!has_ended_) {
    handle_ = std::move(handle);
  }
}

void StreamFeed::fill(OutputQueue& out) {
  std::size_t size_bytes = 0;
  // While the budget for unread responses is exhausted, move only one message at a time. That keeps the
  // stream within the small allowance that every stream has regardless of the budget.
  while (size_bytes < kFillBytes && (size_bytes == 0 || !response_budget_.is_exhausted(false))) {
    const auto added_bytes = move_next_message(out);
    if (!added_bytes) {
      return;
    }
    size_bytes += *added_bytes;
  }
}

std::optional<std::size_t> StreamFeed::move_next_message(OutputQueue& out) {
  while (!has_ended_) {
    auto item = outbox_->next();
    if (item.encoded) {
      const std::size_t size_bytes = item.encoded->size();
      add(out, std::move(item.encoded), std::move(item.message->charge));
      return size_bytes;
    }
    if (item.message) {
      auto charge = std::move(item.message->charge);
      auto chunk = encode_(std::move(item.message->bytes));
      const std::size_t size_bytes = chunk->size();
      if (charge.raise_queued_to(size_bytes)) {
        add(out, std::move(chunk), std::move(charge));
        return size_bytes;
      }
      outbox_->cut_off(service::stream_too_slow());
    } else if (item.end) {
      auto end = encode_end_(*item.end);
      trailers_ = std::move(end.trailers);
      has_ended_ = true;
      is_truncated_ = end.is_truncated;
      handle_.reset();
      if (end.chunk) {
        add(out, std::move(end.chunk), {});
      }
      if (is_chunked_) {
        out.add(nullptr, kLastChunk);
      }
    } else {
      break;
    }
  }
  return std::nullopt;
}

void StreamFeed::add(OutputQueue& out, SharedBytes chunk, service::ResponseCharge charge) const {
  const std::string_view view = is_chunked_ ? std::string_view(*chunk) : http_chunk_content(*chunk);
  out.add(std::move(chunk), view, std::move(charge));
}

void StreamFeed::on_wake(bool is_blocked, Time now) {
  outbox_->acknowledge_wake();
  if (is_blocked && !cut_off_deadline_ && outbox_->is_cut_off()) {
    // The stream has been ended because its client reads too slowly. The final error cannot be sent yet,
    // because the connection is full. Give the client a limited time to read the earlier data and then that
    // error.
    cut_off_deadline_ = now + limits_.cut_off_grace;
  }
}

void StreamFeed::on_blocked(Time now) {
  if (!drain_deadline_ && outbox_->has_ended()) {
    drain_deadline_ = now + limits_.response_timeout;
  }
}

bool StreamFeed::is_client_too_slow(Time now) const {
  return (cut_off_deadline_ && *cut_off_deadline_ <= now) || (drain_deadline_ && *drain_deadline_ <= now);
}

void StreamFeed::on_deadline() {
  deadline_.reset();
  outbox_->finish(
      base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The stream's deadline has passed."));
}

}  // namespace parley::gateway
