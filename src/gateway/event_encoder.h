// EventEncoder turns the responses of streams into chunks for the wire. It runs on the thread that feeds the
// stream, not on the network thread. That thread passes one event to all its watchers before the next event,
// so a small cache is enough to encode each view of an event once and to share the bytes. Thread-safe.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "gateway/callee.h"
#include "gateway/codec.h"
#include "gateway/exchange.h"
#include "service/answer.h"

namespace parley::gateway {

class EventEncoder {
 public:
  // The chunk is charged to `budget` (if given) once, for as long as any stream holds the chunk.
  [[nodiscard]] SharedBytes encode(const Callee& callee, Codec codec, std::string message,
                                   service::AnswerBudget* budget);

 private:
  struct Entry {
    const Callee* callee = nullptr;
    Codec codec = Codec::json;
    std::string message;
    SharedBytes chunk;
    std::weak_ptr<const std::string> charged;  // `chunk` with its charge, while streams hold it
  };

  [[nodiscard]] static SharedBytes share(Entry& entry, service::AnswerBudget* budget);

  std::mutex mutex_;
  std::list<Entry> cache_;  // most recently used first
};

}  // namespace parley::gateway
