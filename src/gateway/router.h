// Router: what a request asks for, and who answers it: the API, the state of the node, the page. The rules of
// HTTP that all share are here: names, origins, methods. Private to gateway. Owned by: the gateway. Its
// thread alone.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/callee.h"
#include "gateway/dialect.h"
#include "gateway/downloads.h"
#include "gateway/event_encoder.h"
#include "gateway/exchange.h"
#include "gateway/gateway.h"
#include "gateway/health.h"
#include "gateway/loop.h"
#include "gateway/metrics.h"
#include "gateway/origins.h"
#include "gateway/page.h"
#include "gateway/reflection.h"
#include "gateway/shared_page.h"
#include "gateway/unary_call.h"
#include "gateway/worker_pool.h"
#include "node/chat_node.h"
#include "service/service.h"

namespace parley::gateway {

// All outlive the router.
struct RoutedTo {
  service::Service& service;
  const node::ChatNode& node;
  Metrics& metrics;
  std::function<HttpCounts()> http_counts;
  std::vector<base::WebAddress> own;  // where this node is found
};

class Router final : public RequestHandler {
 public:
  Router(const GatewayOptions& options, std::shared_ptr<Loop> loop);

  // Until then only the node's health is told; everything else waits.
  void serve(const RoutedTo& to);
  [[nodiscard]] Health& health() { return *health_; }
  // No worker uses the service once this has returned. Must not be called on the gateway's thread.
  void stop_workers() { workers_->stop(); }

  // RequestHandler
  void handle(const std::shared_ptr<Exchange>& exchange, Request request) override;
  [[nodiscard]] std::shared_ptr<Listener> listen(const std::shared_ptr<Exchange>& exchange,
                                                 const Request& head) override;
  [[nodiscard]] Response refusal(const Request& head, unsigned status, const base::Error& error) override;

 private:
  void wait(const std::shared_ptr<Exchange>& exchange, Request request);
  void handle_web(const std::shared_ptr<Exchange>& exchange, Request request);
  void handle_method(const std::shared_ptr<Exchange>& exchange, Request request, const std::string& cors);
  void call(const std::shared_ptr<Exchange>& exchange, const Called& called, Request request);
  void open(const std::shared_ptr<Exchange>& exchange, const Called& called, Request request);
  [[nodiscard]] std::shared_ptr<service::Outbox> begin_stream(const std::shared_ptr<Exchange>& exchange,
                                                              const Called& called,
                                                              const std::optional<node::Deadline>& deadline);
  // Calls `done` with the request's protobuf bytes: at once if the message is small, and otherwise on a
  // worker.
  template <class Done>
  void decode(const Exchange& exchange, const Called& called, Request& request, node::Deadline deadline,
              Done done);
  [[nodiscard]] service::CallContext context_of(const Exchange& exchange, const Callee& callee,
                                                const Request& request,
                                                const std::optional<node::Deadline>& deadline);
  [[nodiscard]] Response look_up(const Request& request);
  [[nodiscard]] Response ready() const;
  void send_metrics(const std::shared_ptr<Exchange>& exchange);
  [[nodiscard]] Response render_metrics(const HttpCounts& counts);
  void refresh_origins();

  const GatewayOptions options_;
  const std::shared_ptr<Loop> loop_;
  std::optional<RoutedTo> to_;
  std::vector<std::pair<std::weak_ptr<Exchange>, Request>> waiting_;  // for it
  std::size_t waiting_bytes_ = 0;                                     // of all that have come so
  const std::shared_ptr<Health> health_;
  Reflection reflection_;
  std::optional<Downloads> downloads_;  // since serve()
  std::optional<Origins> origins_;      // the same
  std::chrono::steady_clock::time_point origins_good_until_;
  const std::shared_ptr<EventEncoder> events_ = std::make_shared<EventEncoder>();
  Page page_{embedded_page()};
  SharedPage crowded_metrics_;  // used by the worker that renders the metrics
  bool has_told_of_proxy_ = false;
  const std::shared_ptr<WorkerPool> workers_;
};

}  // namespace parley::gateway
