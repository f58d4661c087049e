// FileDownloads serves GET and HEAD requests for uploaded files. It reads them through the service, with the
// client's credentials, and stays at most a few chunks ahead of the client. Used only on the network thread.
#pragma once

#include <memory>

#include "gateway/http/exchange.h"
#include "node/requests/pending_requests.h"

namespace parley::gateway {

class FileDownloads {
 public:
  FileDownloads(service::Service& service, const node::ChatNode& node, std::shared_ptr<EventLoop> loop,
                std::size_t max_concurrent)
      : service_(service),
        node_(node),
        loop_(std::move(loop)),
        permits_(std::make_shared<node::Permits>(max_concurrent)) {}

  void start(const std::shared_ptr<Exchange>& exchange, const Request& request);

 private:
  // How many chunks all downloads together may read ahead, in addition to one chunk for each download.
  static constexpr std::size_t kMaxReadAheadChunks = 48;

  service::Service& service_;
  const node::ChatNode& node_;
  const std::shared_ptr<EventLoop> loop_;
  const std::shared_ptr<node::Permits> permits_;
  const std::shared_ptr<node::Permits> read_ahead_permits_ =
      std::make_shared<node::Permits>(kMaxReadAheadChunks);
};

}  // namespace parley::gateway
