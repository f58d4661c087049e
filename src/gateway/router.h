// Router dispatches each HTTP request to the API, the health checks, the metrics, a file download or the web
// app. It also applies the checks that these share: the Host and Origin headers, and the HTTP method. Used
// only on the network thread, except where a method says otherwise.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/gateway.h"
#include "gateway/http/exchange.h"
#include "gateway/http/origin_policy.h"
#include "gateway/monitoring/grpc_health.h"
#include "gateway/monitoring/metrics.h"
#include "gateway/monitoring/shared_response_cache.h"
#include "gateway/net/event_loop.h"
#include "gateway/net/worker_pool.h"
#include "gateway/rpc/dialect.h"
#include "gateway/rpc/event_encoder.h"
#include "gateway/rpc/grpc_reflection.h"
#include "gateway/rpc/rpc_method.h"
#include "gateway/rpc/unary_call.h"
#include "gateway/web/file_downloads.h"
#include "gateway/web/web_app_server.h"
#include "node/api/chat_node.h"
#include "service/service.h"

namespace parley::gateway {

// The parts of the node to which the router dispatches. They must outlive the router.
struct RoutedTo {
  service::Service& service;
  const node::ChatNode& node;
  Metrics& metrics;
  std::function<HttpCounts()> http_counts;
  std::vector<base::WebAddress> own;  // This node's listening and advertised addresses.
};

class Router final : public RequestHandler {
 public:
  Router(const GatewayOptions& options, std::shared_ptr<Loop> loop);

  // Starts serving. Before this call only health checks are answered, and all other requests are queued.
  void serve(const RoutedTo& to);
  [[nodiscard]] Health& health() { return *health_; }
  // No worker uses the service once this has returned. Must not be called on the network thread.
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
  // Calls `done` with the request's protobuf bytes: immediately if the message is small, else on a worker.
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
  // Requests that are queued until serve().
  std::vector<std::pair<std::weak_ptr<Exchange>, Request>> waiting_;
  // The total body size of all requests that have arrived before serve(), including rejected ones.
  std::size_t waiting_bytes_ = 0;
  const std::shared_ptr<Health> health_;
  Reflection reflection_;
  std::optional<Downloads> downloads_;  // Set by serve().
  std::optional<Origins> origins_;      // Set by serve().
  std::chrono::steady_clock::time_point origins_good_until_;
  const std::shared_ptr<EventEncoder> events_ = std::make_shared<EventEncoder>();
  Page page_{embedded_page()};
  SharedPage crowded_metrics_;  // Used only by the worker that renders the metrics.
  bool has_told_of_proxy_ = false;
  const std::shared_ptr<WorkerPool> workers_;
};

}  // namespace parley::gateway
