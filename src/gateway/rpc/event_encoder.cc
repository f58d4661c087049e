#include "gateway/rpc/event_encoder.h"

#include <algorithm>
#include <utility>

namespace parley::gateway {
namespace {

constexpr std::size_t kCachedChunks = 32;
// Larger messages, such as the pieces of a backup, are not cached.
constexpr std::size_t kLargestCachedMessageBytes = 64UL * 1024;

struct ChargedChunk {
  SharedBytes chunk;
  service::ResponseCharge charge;
};

}  // namespace

SharedBytes EventEncoder::encode(const RpcMethod& method, Codec codec, std::string message,
                                 service::ResponseBudget* budget) {
  {
    const std::scoped_lock lock(mutex_);
    const auto found = std::ranges::find_if(cache_, [&](const Entry& cached) {
      return cached.method == &method && cached.codec == codec && cached.message == message;
    });
    if (found != cache_.end()) {
      cache_.splice(cache_.begin(), cache_, found);
      return share(*found, budget);
    }
  }
  // The lock is not held while encoding, because the network thread takes it too.
  auto chunk =
      std::make_shared<const std::string>(to_http_chunk(envelope(0, from_proto(method, codec, message))));
  Entry entry{.method = &method, .codec = codec, .message = std::move(message), .chunk = std::move(chunk)};
  SharedBytes shared = share(entry, budget);
  if (entry.message.size() <= kLargestCachedMessageBytes) {
    const std::scoped_lock lock(mutex_);
    cache_.push_front(std::move(entry));
    if (cache_.size() > kCachedChunks) {
      cache_.pop_back();
    }
  }
  return shared;
}

SharedBytes EventEncoder::share(Entry& entry, service::ResponseBudget* budget) {
  if (budget == nullptr) {
    return entry.chunk;
  }
  SharedBytes shared = entry.charged.lock();
  if (!shared) {
    shared = SharedBytes(std::make_shared<ChargedChunk>(entry.chunk, budget->charge(entry.chunk->size())),
                         entry.chunk.get());
    entry.charged = shared;
  }
  return shared;
}

}  // namespace parley::gateway
