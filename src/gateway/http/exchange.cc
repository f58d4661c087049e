#include "gateway/http/exchange.h"

namespace parley::gateway {

std::shared_ptr<service::Outbox> open_outbox(const std::shared_ptr<Exchange>& exchange,
                                             const std::shared_ptr<EventLoop>& loop, std::size_t max_messages,
                                             std::size_t max_size_bytes) {
  const auto wake = [loop, client = exchange->client(), weak = std::weak_ptr(exchange)] {
    loop->post_for(client, TaskKind::streams, [weak] {
      if (const auto locked = weak.lock()) {
        locked->wake();
      }
    });
  };
  return std::make_shared<service::Outbox>(max_messages, max_size_bytes, wake);
}

}  // namespace parley::gateway
