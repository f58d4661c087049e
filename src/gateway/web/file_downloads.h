// Downloads serves GET and HEAD requests for uploaded files. It calls the public methods GetFile and ReadFile
// with the client's credentials, and reads at most one chunk ahead of the client. Used only on the network
// thread.
#pragma once

#include <memory>

#include "gateway/http/exchange.h"
#include "node/requests/pending_requests.h"

namespace parley::gateway {

class Downloads {
 public:
  Downloads(service::Service& service, const node::ChatNode& node, std::shared_ptr<EventLoop> loop,
            std::size_t max_concurrent)
      : service_(service),
        node_(node),
        loop_(std::move(loop)),
        permits_(std::make_shared<node::Permits>(max_concurrent)) {}

  void start(const std::shared_ptr<Exchange>& exchange, const Request& request);

 private:
  service::Service& service_;
  const node::ChatNode& node_;
  const std::shared_ptr<EventLoop> loop_;
  const std::shared_ptr<node::Permits> permits_;
};

}  // namespace parley::gateway
