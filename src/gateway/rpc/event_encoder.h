// EventEncoder encodes the messages of response streams as HTTP chunks. It runs on the thread that feeds the
// stream, which for chat events is not the network thread. The encoder caches the last few encoded messages,
// so that streams which send the same message can share one copy. A small cache is usually enough, because
// the feeding thread passes an event to all watchers of that event before it starts on the next event.
// Thread-safe.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "gateway/http/exchange.h"
#include "gateway/rpc/message_codec.h"
#include "gateway/rpc/rpc_method.h"
#include "service/limits/response_budget.h"

namespace parley::gateway {

class EventEncoder {
 public:
  // If `budget` is not null, the encoded bytes are charged to that budget. Streams that share one copy of the
  // bytes also share one charge, which lasts until the last of those streams releases the bytes.
  [[nodiscard]] SharedBytes encode(const RpcMethod& method, Codec codec, std::string message,
                                   service::ResponseBudget* budget);

 private:
  struct Entry {
    const RpcMethod* method = nullptr;
    Codec codec = Codec::json;
    std::string message;
    SharedBytes chunk;
    // The handle to `chunk` that the streams share. The bytes stay charged to the response budget until the
    // last stream releases that handle.
    std::weak_ptr<const std::string> charged;
  };

  [[nodiscard]] static SharedBytes share(Entry& entry, service::ResponseBudget* budget);

  std::mutex mutex_;
  std::list<Entry> cache_;  // Most recently used first.
};

}  // namespace parley::gateway
