#include "gateway/http/stream_feed.h"

#include <utility>

#include "service/common_errors.h"

namespace parley::gateway {
namespace {

constexpr std::size_t kFillBytes = 64UL * 1024;  // fill() stops after moving this much from the outbox.

}  // namespace

StreamFeed::~StreamFeed() {
  handle_.reset();  // Stop the producer before closing its outbox.
  start_.outbox->close();
}

void StreamFeed::keep(std::unique_ptr<service::StreamHandle> handle) {
  if (!has_ended_) {
    handle_ = std::move(handle);
  }
}

void StreamFeed::fill(Outgoing& out) {
  std::size_t size_bytes = 0;
  // While the budget for unread responses is exhausted, move only one message at a time. That keeps the
  // stream within the small allowance that every stream has regardless of the budget.
  while (size_bytes < kFillBytes && (size_bytes == 0 || !answers_.is_used_up(false))) {
    const auto added_bytes = next(out);
    if (!added_bytes) {
      return;
    }
    size_bytes += *added_bytes;
  }
}

std::optional<std::size_t> StreamFeed::next(Outgoing& out) {
  while (!has_ended_) {
    auto next = start_.outbox->next();
    if (next.encoded) {
      const std::size_t size_bytes = next.encoded->size();
      add(out, std::move(next.encoded), std::move(next.message->charge));
      return size_bytes;
    }
    if (next.message) {
      auto charge = std::move(next.message->charge);
      auto chunk = start_.encode(std::move(next.message->bytes));
      const std::size_t size_bytes = chunk->size();
      if (charge.raise_queued_to(size_bytes)) {
        add(out, std::move(chunk), std::move(charge));
        return size_bytes;
      }
      start_.outbox->cut_off(service::stream_too_slow());
    } else if (next.end) {
      auto end = start_.encode_end(*next.end);
      trailers_ = std::move(end.trailers);
      has_ended_ = true;
      is_broken_ = end.is_broken;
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

void StreamFeed::add(Outgoing& out, SharedBytes chunk, service::AnswerCharge charge) const {
  const std::string_view view = is_chunked_ ? std::string_view(*chunk) : content_of_chunk(*chunk);
  out.add(std::move(chunk), view, std::move(charge));
}

void StreamFeed::on_wake(bool is_blocked, Time now) {
  start_.outbox->awake();
  if (is_blocked && !cut_off_at_ && start_.outbox->is_cut_off()) {
    cut_off_at_ = now + limits_.cut_off_grace;  // Even the final error cannot be written now.
  }
}

void StreamFeed::on_blocked(Time now) {
  if (!closed_at_ && start_.outbox->has_ended()) {
    closed_at_ = now + limits_.answer_timeout;
  }
}

bool StreamFeed::is_late(Time now) const {
  return (cut_off_at_ && *cut_off_at_ <= now) || (closed_at_ && *closed_at_ <= now);
}

void StreamFeed::on_deadline() {
  start_.deadline.reset();
  start_.outbox->finish(
      base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The stream's deadline has come."));
}

}  // namespace parley::gateway
