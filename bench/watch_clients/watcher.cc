#include "bench/watch_clients/watcher.h"

#include <charconv>

namespace parley::bench {
namespace {

std::size_t message_size_bytes(std::string_view envelope) {
  std::size_t size_bytes = 0;
  for (const char byte : envelope.substr(1, kEnvelopeHeaderBytes - 1)) {
    size_bytes = (size_bytes << 8U) | static_cast<unsigned char>(byte);
  }
  return size_bytes;
}

}  // namespace

const v1::WatchResponse* ResponseParser::parse(std::string_view bytes) {
  if (bytes != bytes_) {
    bytes_ = bytes;
    is_valid_ = response_.ParseFromString(bytes_);
  }
  return is_valid_ ? &response_ : nullptr;
}

std::string Watcher::request() const {
  v1::WatchRequest request;
  request.set_all_events(true);
  if (position_) {
    request.set_after_position(*position_);
    request.set_cluster_id(cluster_id_);
  }
  return request.SerializeAsString();
}

void Watcher::on_body(std::string_view bytes) {
  if (!partial_envelope_.empty()) {
    bytes = partial_envelope_.append(bytes);
  }
  while (bytes.size() >= kEnvelopeHeaderBytes) {
    const std::size_t size_bytes = message_size_bytes(bytes);
    if (bytes.size() < kEnvelopeHeaderBytes + size_bytes) {
      break;
    }
    // Skip an envelope with flags, which holds the final status. WatchConnection handles the stream's end.
    if (bytes.front() == 0) {
      on_response(bytes.substr(kEnvelopeHeaderBytes, size_bytes));
    }
    bytes.remove_prefix(kEnvelopeHeaderBytes + size_bytes);
  }
  partial_envelope_ = std::string(bytes);
}

void Watcher::on_disconnected() {
  partial_envelope_.clear();
  tally_.served -= std::exchange(is_served_, false) ? 1 : 0;
}

void Watcher::on_response(std::string_view bytes) {
  const v1::WatchResponse* const response = parser_.parse(bytes);
  if (response == nullptr || response->has_resync()) {
    ++tally_.unexpected;
    return;
  }
  if (!std::exchange(is_served_, true)) {
    ++tally_.served;
    tally_.last_served_at = std::chrono::steady_clock::now();
  }
  position_ = response->position();
  if (response->has_message()) {
    on_message(response->message());
  } else if (response->has_heartbeat()) {
    ++tally_.heartbeats;
    if (cluster_id_.empty()) {
      cluster_id_ = response->heartbeat().as_of().cluster_id();
    }
  }
}

void Watcher::on_message(const v1::Message& message) {
  std::uint64_t sequence = 0;
  const char* const end = message.body().data() + message.body().size();
  const std::string_view rest(std::from_chars(message.body().data(), end, sequence).ptr, end);
  if (!rest.starts_with(destination_) || sequence == 0) {
    ++tally_.unexpected;
  } else if (sequence <= last_sequence_) {
    ++tally_.repeated;
  } else {
    tally_.missed += sequence - last_sequence_ - 1;
    last_sequence_ = sequence;
    ++tally_.messages;
    tally_.last_message_at = std::chrono::steady_clock::now();
    if (tally_.first_message_at == std::chrono::steady_clock::time_point()) {
      tally_.first_message_at = tally_.last_message_at;
    }
  }
}

}  // namespace parley::bench
