// Router dispatches each HTTP request to the API, the health checks, the metrics, an incoming hook, a file
// download or the web app. It also checks the Host and Origin headers of the requests that need protection
// from other web sites. Used only on the network thread, except where a method says otherwise.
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
#include "gateway/rpc/overdue_calls.h"
#include "gateway/rpc/rpc_method.h"
#include "gateway/rpc/unary_call.h"
#include "gateway/web/file_downloads.h"
#include "gateway/web/incoming_hooks.h"
#include "gateway/web/web_app_server.h"
#include "node/api/chat_node.h"
#include "service/service.h"

namespace parley::gateway {

// The parts of the node to which the router dispatches. They must stay valid until the gateway has stopped.
struct RouterTargets {
  service::Service& service;
  const node::ChatNode& node;
  Metrics& metrics;
  std::function<GatewayStats()> gateway_stats;
  std::vector<base::WebAddress> own_addresses;  // This node's listening and advertised addresses.
};

class Router final : public RequestHandler {
 public:
  Router(const GatewayOptions& options, std::shared_ptr<EventLoop> loop);

  // Starts serving. Before this call only health checks and gRPC reflection are served, and other requests
  // wait in a bounded queue.
  void serve(const RouterTargets& targets);
  [[nodiscard]] GrpcHealth& health() { return *health_; }
  // Ends the health watches and stops retrying posts to incoming hooks, so that connections can close.
  void begin_shutdown();
  // Stops the worker threads, so that none of them uses the service once this has returned. Must not be
  // called on the network thread.
  void stop_workers() { workers_->stop(); }

  // The following methods implement RequestHandler.
  void handle(const std::shared_ptr<Exchange>& exchange, Request request) override;
  [[nodiscard]] std::shared_ptr<MessageReceiver> open_message_stream(
      const std::shared_ptr<Exchange>& exchange, const Request& head) override;
  [[nodiscard]] Response make_rejection(const Request& head, unsigned status,
                                        const base::Error& error) override;

 private:
  // A request that arrived before serve().
  struct QueuedRequest {
    std::weak_ptr<Exchange> exchange;
    Request request;
  };

  void queue_until_serving(const std::shared_ptr<Exchange>& exchange, Request request);
  void handle_browser_request(const std::shared_ptr<Exchange>& exchange, Request request);
  void handle_rpc(const std::shared_ptr<Exchange>& exchange, Request request,
                  const std::string& allowed_origin);
  void start_unary_call(const std::shared_ptr<Exchange>& exchange, const CallInfo& call_info,
                        Request request);
  void start_streaming_call(const std::shared_ptr<Exchange>& exchange, const CallInfo& call_info,
                            Request request);
  [[nodiscard]] std::shared_ptr<service::Outbox> begin_stream(const std::shared_ptr<Exchange>& exchange,
                                                              const CallInfo& call_info,
                                                              const std::optional<node::Deadline>& deadline);
  // Decodes the request, and calls `done` with its protobuf bytes or with an error. A small message is
  // decoded immediately, and a large one on a worker thread.
  template <class Done>
  void decode(const Exchange& exchange, const CallInfo& call_info, Request& request, node::Deadline deadline,
              Done done);
  [[nodiscard]] service::CallContext make_call_context(const Exchange& exchange, const RpcMethod& rpc_method,
                                                       const Request& request,
                                                       const std::optional<node::Deadline>& deadline);
  [[nodiscard]] Response serve_health_or_web_app(const Request& request);
  [[nodiscard]] Response readyz_response() const;
  void send_metrics(const std::shared_ptr<Exchange>& exchange);
  [[nodiscard]] Response render_metrics(const GatewayStats& stats);
  void refresh_origins();

  const GatewayOptions options_;
  const std::shared_ptr<EventLoop> loop_;
  std::optional<RouterTargets> targets_;
  std::vector<QueuedRequest> startup_queue_;
  // The total body size of the requests passed to queue_until_serving(), including those that it rejected.
  std::size_t startup_queue_bytes_ = 0;
  const std::shared_ptr<OverdueCalls> overdue_calls_;
  const std::shared_ptr<GrpcHealth> health_;
  GrpcReflection reflection_;
  std::optional<FileDownloads> downloads_;     // Set by serve().
  std::shared_ptr<IncomingHooks> hooks_;       // Set by serve().
  std::optional<OriginPolicy> origin_policy_;  // Set by serve().
  std::chrono::steady_clock::time_point origins_expire_at_;
  const std::shared_ptr<EventEncoder> event_encoder_ = std::make_shared<EventEncoder>();
  WebAppServer web_app_{embedded_web_app_files()};
  SharedResponseCache shared_metrics_;  // Used only by the worker that renders the metrics.
  bool has_warned_about_proxy_ = false;
  const std::shared_ptr<WorkerPool> workers_;
};

}  // namespace parley::gateway
