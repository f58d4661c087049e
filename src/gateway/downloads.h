// Downloads: answers a GET of a file by the calls that any client could make, one chunk ahead of the reader.
// Private to gateway. Owned by: the router. The gateway's thread alone.
#pragma once

#include <memory>

#include "gateway/exchange.h"
#include "node/pending.h"

namespace parley::gateway {

class Downloads {
 public:
  Downloads(service::Service& service, const node::ChatNode& node, std::shared_ptr<Loop> loop,
            std::size_t max_at_once)
      : service_(service),
        node_(node),
        loop_(std::move(loop)),
        places_(std::make_shared<node::Places>(max_at_once)) {}

  void begin(const std::shared_ptr<Exchange>& exchange, const Request& request);

 private:
  service::Service& service_;
  const node::ChatNode& node_;
  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<node::Places> places_;
};

}  // namespace parley::gateway
