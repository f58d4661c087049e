#include "gateway/router.h"

#include <fmt/format.h>

#include <spdlog/spdlog.h>
#include <algorithm>
#include <array>
#include <utility>

#include "base/limits.h"
#include "gateway/http/client_address.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/rpc/request_decoder.h"
#include "gateway/web/download_headers.h"
#include "gateway/web/hook_responses.h"
#include "node/api/readiness.h"
#include "service/common_errors.h"
#include "service/operations_api.h"

namespace parley::gateway {
namespace {

constexpr auto kOriginsCacheTime = std::chrono::milliseconds(1000);
constexpr std::string_view kApiPrefix = "/parley.v1.";
constexpr std::string_view kHealthPrefix = "/grpc.health.v1.Health/";
// Versions v1alpha and v1 of the reflection protocol are identical apart from their names.
constexpr std::array<std::string_view, 2> kReflectionPaths = {
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"};
// Limits for the requests that are queued until the node starts serving.
constexpr std::size_t kMaxStartupQueueRequests = 1'000;
constexpr std::size_t kMaxStartupQueueBytes = 64UL * 1024 * 1024;
// The estimated cost of rendering /metrics, in the WorkerPool's "work bytes" (see worker_pool.h). It is high
// because rendering counts the open files, which takes milliseconds on a node with many connections.
constexpr std::size_t kMetricsWorkBytes = 128UL * 1024;

// Returns the client's deadline, or the default deadline counted from now. The router computes the deadline
// before it decodes the request, so that the time spent waiting for a worker counts towards the deadline.
node::Deadline deadline_or_default(const std::optional<node::Deadline>& wanted) {
  return wanted.value_or(std::chrono::steady_clock::now() +
                         std::chrono::milliseconds(base::kDefaultDeadline_ms));
}

// Passes `handle`, which keeps a stream open, to the stream's exchange. Runs on the network thread. Does
// nothing if the stream has ended. An HTTP/1.1 connection uses one exchange for all its requests, so the
// exchange may by then be serving another stream, whose handle must not be replaced.
void keep_handle(const std::weak_ptr<Exchange>& weak, service::Outbox& outbox,
                 std::unique_ptr<service::StreamHandle> handle) {
  if (const auto exchange = weak.lock(); exchange && !outbox.has_ended()) {
    exchange->set_stream_handle(std::move(handle));
  }
}

base::Result<bool> names_known_service(const base::Result<std::string>& request) {
  return request ? GrpcHealth::names_known_service(*request) : std::unexpected(request.error());
}

Response error_with_status(unsigned status, const base::Error& error) {
  Response response = error_response(error);
  response.status = status;
  return response;
}

Response method_not_allowed(std::string_view allowed, std::string_view advice = {}) {
  Response response = error_with_status(
      405,
      base::refused(base::Code::unimplemented, "METHOD_NOT_ALLOWED",
                    fmt::format("This HTTP method is not allowed here. Allowed: {}.{}", allowed, advice)));
  response.add("Allow", std::string(allowed));
  return response;
}

Response text_response(unsigned status, std::string_view type, std::string body) {
  Response response;
  response.status = status;
  response.add("Content-Type", std::string(type));
  response.add("Cache-Control", "no-store");
  response.body = std::move(body);
  return response;
}

Response cors_preflight_response(const Request& request) {
  Response response;
  response.status = 204;
  response.add("Access-Control-Allow-Methods", "POST");
  response.add("Access-Control-Allow-Headers",
               "authorization, content-type, connect-protocol-version, connect-timeout-ms, grpc-timeout, "
               "x-grpc-web, x-user-agent, content-encoding, connect-content-encoding, grpc-encoding");
  response.add("Access-Control-Max-Age", "7200");
  if (request.header("access-control-request-private-network") == "true") {
    response.add("Access-Control-Allow-Private-Network", "true");
  }
  return response;
}

base::Error no_such_method(const std::string& path) {
  return base::refused(base::Code::unimplemented, "NO_SUCH_METHOD", "There is no method " + path + ".");
}

Response readiness_response(const std::vector<std::string>& reasons, bool is_ready) {
  std::string list;
  for (const auto& reason : reasons) {
    list += (list.empty() ? "" : ",") + json_string(reason);
  }
  return text_response(is_ready ? 200 : 503, "application/json",
                       fmt::format("{{\"ready\":{},\"reasons\":[{}]}}", is_ready, list));
}

// Returns the value of --advertise-http that would allow `url`, or an empty string if `url` is malformed.
std::string suggested_advertise_address(std::string_view url) {
  const auto address = base::parse_web_address(url);
  return address ? base::origin_of(address->scheme, address->host_port) : std::string();
}

Response foreign_host_response(const Request& request, bool requires_tls) {
  const auto host = request.header("host");
  const char* const scheme =
      requires_tls || request.header("x-forwarded-proto") == "https" ? "https://" : "http://";
  const std::string address = suggested_advertise_address(fmt::format("{}{}", scheme, host));
  std::string message = fmt::format("This node is not configured for the host name {}.", host);
  if (!address.empty()) {
    message += fmt::format(" If browsers use that name, start the node with --advertise-http {}", address);
  }
  return error_with_status(421, base::refused(base::Code::permission_denied, "FOREIGN_HOST", message));
}

Response foreign_origin_response(const Request& request) {
  const auto origin = request.header("origin");
  const std::string address = suggested_advertise_address(origin);
  std::string message = fmt::format("Web pages from {} are not allowed to call this server.", origin);
  if (!address.empty()) {
    message +=
        fmt::format(" If that is this chat's own address, start the nodes with --advertise-http {}", address);
  }
  return error_with_status(403, base::refused(base::Code::permission_denied, "FOREIGN_ORIGIN", message));
}

base::Error still_starting() {
  return base::refused(base::Code::unavailable, "STARTING", "This node is starting; try another node.");
}

// Returns the time at which the timeout in the request's headers expires. Returns nullopt if the request has
// no timeout, or is not a valid API call.
std::optional<node::Deadline> requested_deadline(const Request& request) {
  const RpcMethod* const rpc_method = find_rpc_method(request.path);
  const auto dialect = rpc_method != nullptr ? Dialect::detect(request, rpc_method->kind) : std::nullopt;
  return dialect ? dialect->check_headers(request).value_or(std::nullopt) : std::nullopt;
}

}  // namespace

Router::Router(const GatewayOptions& options, std::shared_ptr<EventLoop> loop)
    : options_(options),
      loop_(std::move(loop)),
      overdue_calls_(std::make_shared<OverdueCalls>(*loop_, options.limits.overdue_call_grace)),
      health_(std::make_shared<GrpcHealth>(options.limits.max_health_watches)),
      reflection_(options.limits.max_reflection_streams),
      workers_(std::make_shared<WorkerPool>(options.limits)) {}

void Router::serve(const RouterTargets& targets) {
  targets_.emplace(targets);
  downloads_.emplace(targets.service, targets.node, loop_, options_.limits.max_downloads);
  hooks_ = std::make_shared<IncomingHooks>(targets.service, targets.node, loop_, workers_, options_.limits);
  origin_policy_.emplace(targets.own_addresses);
  health_->begin_serving([&node = targets.node] { return node::why_not_ready(node.status()).empty(); });
  for (QueuedRequest& queued : std::exchange(startup_queue_, {})) {
    const auto exchange = queued.exchange.lock();
    if (!exchange) {
      continue;
    }
    const auto deadline = requested_deadline(queued.request);
    if (deadline && *deadline <= std::chrono::steady_clock::now()) {
      // The client has given up, and may have sent later writes to another node. Executing the call now would
      // put it after those writes.
      exchange->respond(make_rejection(queued.request, 503, still_starting()));
    } else {
      handle(exchange, std::move(queued.request));
    }
  }
}

void Router::begin_shutdown() {
  health_->shut_down();
  if (hooks_) {
    hooks_->shut_down();
  }
}

void Router::handle(const std::shared_ptr<Exchange>& exchange, Request request) {
  const bool is_health_check =
      request.path == "/healthz" || request.path == "/readyz" || request.path.starts_with(kHealthPrefix);
  if (!targets_ && !is_health_check) {
    queue_until_serving(exchange, std::move(request));
  } else if (request.path == "/metrics" && (request.verb == Verb::get || request.verb == Verb::head)) {
    send_metrics(exchange);
  } else if (request.path == "/healthz" || request.path == "/readyz" || request.path == "/metrics") {
    // These paths skip the Host check, because monitoring tools may know the node by any name.
    exchange->respond(serve_health_or_web_app(request));
  } else if (request.path.starts_with(kHooksPrefix)) {
    // Hooks skip the Host and Origin checks. Senders may know the node by any name, and a web page can do
    // nothing here without the hook's token.
    hooks_->start(exchange, std::move(request));
  } else if (!targets_ || is_native_grpc(request)) {
    // Skip the origin check, which protects against requests from web pages. It is unnecessary in both cases:
    // browsers cannot send native gRPC, and before serve() has set `targets_`, only health checks get this
    // far.
    handle_rpc(exchange, std::move(request), {});
  } else {
    handle_browser_request(exchange, std::move(request));
  }
}

void Router::queue_until_serving(const std::shared_ptr<Exchange>& exchange, Request request) {
  startup_queue_bytes_ += request.body.size();
  if (startup_queue_.size() < kMaxStartupQueueRequests && startup_queue_bytes_ <= kMaxStartupQueueBytes) {
    request.queued_at = std::chrono::steady_clock::now();
    startup_queue_.push_back({.exchange = exchange, .request = std::move(request)});
  } else {
    exchange->respond(make_rejection(request, 503, still_starting()));
  }
}

// Handles a request that could come from a browser, so its Host and Origin headers are checked first.
void Router::handle_browser_request(const std::shared_ptr<Exchange>& exchange, Request request) {
  refresh_origins();
  const auto verdict =
      exchange->is_operator() ? OriginPolicy::Verdict::allowed : origin_policy_->check(request);
  if (verdict == OriginPolicy::Verdict::foreign_host) {
    exchange->respond(foreign_host_response(request, options_.tls_policy.requires_tls()));
  } else if (verdict == OriginPolicy::Verdict::foreign_origin) {
    exchange->respond(foreign_origin_response(request));
  } else if (request.path.starts_with(kApiPrefix) || request.path.starts_with(kHealthPrefix)) {
    const std::string origin = origin_policy_->cors_origin(request);
    handle_rpc(exchange, std::move(request), origin);
  } else if (request.path.starts_with(kFilesPrefix) &&
             (request.verb == Verb::get || request.verb == Verb::head)) {
    downloads_->start(exchange, request);
  } else {
    exchange->respond(serve_health_or_web_app(request));
  }
}

void Router::refresh_origins() {
  const auto now = std::chrono::steady_clock::now();
  if (now < origins_expire_at_) {
    return;
  }
  std::vector<std::string> members;
  for (const auto& peer : targets_->node.status().nodes) {
    members.push_back(peer.http_address);
  }
  // Do not cache the members' HTTP addresses while some are still unknown. The list goes into the web app's
  // Content-Security-Policy, so a tab that receives an incomplete list cannot connect to the missing nodes
  // until the user reloads the tab.
  const bool has_all_addresses = !members.empty() && std::ranges::none_of(members, &std::string::empty);
  origins_expire_at_ = now + (has_all_addresses ? kOriginsCacheTime : std::chrono::milliseconds(0));
  origin_policy_->set_members(members);
}

void Router::handle_rpc(const std::shared_ptr<Exchange>& exchange, Request request,
                        const std::string& allowed_origin) {
  const auto send_response = [&](Response response) {
    add_cors_headers(response, allowed_origin);
    exchange->respond(std::move(response));
  };
  const RpcMethod* const rpc_method = find_rpc_method(request.path);
  if (rpc_method == nullptr) {
    send_response(rejection_response(request, 404, no_such_method(request.path)));
    return;
  }
  if (request.verb == Verb::options) {
    send_response(cors_preflight_response(request));
    return;
  }
  if (request.verb != Verb::post) {
    send_response(method_not_allowed("POST"));
    return;
  }
  const auto dialect = Dialect::detect(request, rpc_method->kind);
  if (!dialect) {
    const auto accepted = Dialect::accepted_types(rpc_method->kind);
    Response response = error_with_status(
        415, base::refused(base::Code::invalid_argument, "CONTENT_TYPE",
                           fmt::format("{} accepts the content types {}, not \"{}\".", rpc_method->name,
                                       accepted, request.header("content-type"))));
    response.add("Accept-Post", accepted);
    send_response(std::move(response));
  } else if (rpc_method->kind == service::MethodKind::unary) {
    start_unary_call(exchange, {*rpc_method, *dialect, allowed_origin}, std::move(request));
  } else {
    start_streaming_call(exchange, {*rpc_method, *dialect, allowed_origin}, std::move(request));
  }
}

template <class Done>
void Router::decode(const Exchange& exchange, const CallInfo& call_info, Request& request,
                    node::Deadline deadline, Done done) {
  auto message = call_info.dialect.take_message(request);
  if (!message) {
    done(std::unexpected(std::move(message).error()));
  } else if (auto decoded = try_decode(call_info.method, *message, kMaxInlineWorkBytes)) {
    done(*std::move(decoded));
  } else {
    decode_on_worker(*workers_, {.method = call_info.method,
                                 .message = *std::move(message),
                                 .client = exchange.client(),
                                 .deadline = deadline,
                                 .header_bytes = request.header("authorization").size(),
                                 .done = std::move(done)});
  }
}

void Router::start_unary_call(const std::shared_ptr<Exchange>& exchange, const CallInfo& call_info,
                              Request request) {
  const auto unary = std::make_shared<UnaryCall>(exchange, call_info, loop_, workers_);
  const auto wanted_deadline = call_info.dialect.check_headers(request);
  if (!wanted_deadline) {
    unary->complete(std::unexpected(wanted_deadline.error()));
    return;
  }
  const node::Deadline deadline = deadline_or_default(*wanted_deadline);
  // A method without an id belongs to the gRPC health protocol.
  if (call_info.method.id.is_none()) {
    decode(*exchange, call_info, request, deadline,
           [unary, health = health_](const base::Result<std::string>& bytes) {
             unary->post([unary, health, is_known = names_known_service(bytes)] {
               unary->complete(health->check(is_known));
             });
           });
    return;
  }
  service::CallContext context = make_call_context(*exchange, call_info.method, request, deadline);
  context.executor = unary;
  overdue_calls_->add(unary, deadline);
  decode(*exchange, call_info, request, deadline,
         [&api = targets_->service, method = call_info.method.id, unary,
          context = std::move(context)](const base::Result<std::string>& bytes) mutable {
           if (!bytes) {
             unary->complete(std::unexpected(bytes.error()));
             return;
           }
           api.call(method, *bytes, std::move(context),
                    [unary](base::Result<service::EncodedResponse> result) {
                      unary->complete(std::move(result));
                    });
         });
}

service::CallContext Router::make_call_context(const Exchange& exchange, const RpcMethod& rpc_method,
                                               const Request& request,
                                               const std::optional<node::Deadline>& deadline) {
  service::CallContext context{.authorization = std::string(request.header("authorization")),
                               .deadline = deadline,
                               .executor = loop_,
                               .is_operator = rpc_method.accepts_operator && exchange.is_operator(),
                               .connection_id = exchange.client().value()};
  if (rpc_method.is_audited) {
    context.address = client_address(exchange.remote_host(), request, options_.proxies);
    if (options_.proxies.empty() && request.has_header("x-forwarded-for") &&
        !std::exchange(has_warned_about_proxy_, true)) {
      spdlog::warn(
          "{0} appears to be a proxy. If it is yours, start the node with --proxies {0}; until then, all "
          "clients behind it share one limit on failed logins",
          context.address);
    }
    context.user_agent = request.header("user-agent").substr(0, node::kMaxUserAgentBytes);
  }
  return context;
}

std::shared_ptr<service::Outbox> Router::begin_stream(const std::shared_ptr<Exchange>& exchange,
                                                      const CallInfo& call_info,
                                                      const std::optional<node::Deadline>& deadline) {
  auto outbox =
      open_outbox(exchange, loop_, options_.limits.max_queued_events, options_.limits.max_queued_size_bytes);
  outbox->use_encoder(
      [events = event_encoder_, &rpc_method = call_info.method, codec = call_info.dialect.codec()](
          std::string message, service::ResponseBudget* budget) {
        return events->encode(rpc_method, codec, std::move(message), budget);
      });
  StreamStart start{.head = call_info.dialect.stream_head(),
                    .outbox = outbox,
                    .encode_end = [dialect = call_info.dialect](
                                      const base::Error& status) { return dialect.stream_end(status); },
                    .deadline = deadline};
  add_cors_headers(start.head, call_info.allowed_origin);
  exchange->begin_stream(std::move(start));
  return outbox;
}

void Router::start_streaming_call(const std::shared_ptr<Exchange>& exchange, const CallInfo& call_info,
                                  Request request) {
  const auto deadline = call_info.dialect.check_headers(request);
  const auto outbox = begin_stream(exchange, call_info, deadline.value_or(std::nullopt));
  if (!deadline) {
    outbox->finish(deadline.error());
    return;
  }
  const auto post = [loop = loop_, client = exchange->client()](EventLoop::Task task) {
    loop->post_for(client, TaskKind::requests, std::move(task));
  };
  const std::weak_ptr weak(exchange);
  if (call_info.method.id.is_none()) {
    decode(*exchange, call_info, request, deadline_or_default(*deadline),
           [post, weak, outbox, health = health_](const base::Result<std::string>& bytes) {
             post([weak, outbox, health, is_known = names_known_service(bytes)] {
               keep_handle(weak, *outbox, health->watch(is_known, outbox));
             });
           });
    return;
  }
  decode(*exchange, call_info, request, deadline_or_default(*deadline),
         [post, weak, outbox, &api = targets_->service, method = call_info.method.id,
          context = make_call_context(*exchange, call_info.method, request, *deadline)](
             const base::Result<std::string>& bytes) mutable {
           if (!bytes) {
             outbox->finish(bytes.error());
             return;
           }
           post([weak, outbox, handle = api.open(method, *bytes, std::move(context), outbox)]() mutable {
             keep_handle(weak, *outbox, std::move(handle));
           });
         });
}

std::shared_ptr<MessageReceiver> Router::open_message_stream(const std::shared_ptr<Exchange>& exchange,
                                                             const Request& head) {
  static constexpr RpcMethod kReflection{.service = kReflectionService, .name = "ServerReflectionInfo"};
  if (head.path.starts_with(kHooksPrefix)) {
    // Leave hook URLs to the normal routing. The check below could otherwise reject the request with an error
    // that quotes its path, which contains the hook's secret token.
    return nullptr;
  }
  const auto dialect = Dialect::detect(head, service::MethodKind::server_stream);
  if (is_native_grpc(head) && find_rpc_method(head.path) == nullptr &&
      std::ranges::find(kReflectionPaths, head.path) == kReflectionPaths.end()) {
    // Reject an unknown method as soon as the headers have arrived. The normal routing waits for the end of
    // the request, but a streaming client may wait for a response before it ends its request.
    exchange->respond(make_rejection(head, 404, no_such_method(head.path)));
    return nullptr;
  }
  if (std::ranges::find(kReflectionPaths, head.path) == kReflectionPaths.end() || head.verb != Verb::post ||
      !dialect || dialect->codec() != Codec::proto) {
    return nullptr;
  }
  const auto deadline = dialect->check_headers(head);
  const auto outbox = begin_stream(exchange, {kReflection, *dialect, {}}, deadline.value_or(std::nullopt));
  if (targets_) {
    outbox->use_budget(targets_->service.response_budget());
  }
  auto receiver = reflection_.open_stream(outbox);
  if (!deadline) {
    receiver->on_rejected(deadline.error());
  }
  return receiver;
}

Response Router::make_rejection(const Request& head, unsigned status, const base::Error& error) {
  if (head.path.starts_with(kHooksPrefix)) {
    return hook_error_response(error);
  }
  Response response = rejection_response(head, status, error);
  // Add CORS headers, so that a web app that was loaded from another node can read the error. The headers
  // cannot be added before serve() is called, because the members' origins are unknown until then.
  if (targets_ && head.has_header("origin")) {
    refresh_origins();
    add_cors_headers(response, origin_policy_->cors_origin(head));
  }
  return response;
}

Response Router::serve_health_or_web_app(const Request& request) {
  if (request.verb != Verb::get && request.verb != Verb::head) {
    return method_not_allowed("GET, HEAD",
                              " Check the path: an API call goes to /parley.v1.SERVICE/METHOD, and a post "
                              "for a hook goes to /hooks/TOKEN.");
  }
  if (request.path == "/healthz") {
    return text_response(200, "application/json", "{\"alive\":true}");
  }
  if (request.path == "/readyz") {
    return targets_ ? readyz_response() : readiness_response({"the node is starting"}, false);
  }
  if (auto file = web_app_.get(request, origin_policy_->connect_sources(),
                               options_.tls_policy.certificate_manager != nullptr)) {
    // Browsers apply HSTS to all ports of a host name, so send the header only if no other site seems to
    // share the chat's host name. That is the case if the advertised address has no path, and the request's
    // Host is the advertised host name without a port.
    const base::WebAddress& advertised = options_.advertise;
    if (options_.tls_policy.requires_tls() && advertised.path == "/" && !advertised.host_port.is_loopback() &&
        request.header("host") == advertised.host_port.host) {
      file->add("Strict-Transport-Security", "max-age=31536000");
    }
    return *std::move(file);
  }
  return text_response(404, "text/plain; charset=utf-8",
                       "Not found. The web app is at /.\n"
                       "A proxy that serves Parley under a path must strip that path. In nginx, end both the "
                       "location and the proxy_pass URL with a slash:\n"
                       "location /chat/ { proxy_pass http://HOST:PORT/; }\n");
}

Response Router::readyz_response() const {
  const node::NodeStatus status = targets_->node.status();
  auto reasons = node::why_not_ready(status);
  const bool is_ready = reasons.empty();
  if (!status.alarm.empty()) {
    reasons.push_back(status.alarm);
  }
  return readiness_response(reasons, is_ready);
}

void Router::send_metrics(const std::shared_ptr<Exchange>& exchange) {
  const ClientId client = exchange->client();
  GatewayStats stats = targets_->gateway_stats();
  stats.longest_loop_stall = loop_->longest_recent_stall();
  const auto render = [this, client, weak = std::weak_ptr(exchange), stats = std::move(stats)] {
    loop_->post_for(client, TaskKind::requests, [weak, response = render_metrics(stats)]() mutable {
      if (const auto locked = weak.lock()) {
        locked->respond(std::move(response));
      }
    });
  };
  // The worker pool limits the memory of each client's queued jobs. This job declares more memory than it
  // holds, so that a connection can queue only a few hundred metrics requests.
  if (!workers_->try_submit(client, kMetricsWorkBytes, kMetricsWorkBytes, render)) {
    exchange->respond(error_response(service::overloaded()));
  }
}

// Builds the response for /metrics, on a worker. Metrics matter most when the node is overloaded. So if the
// budget for unread responses is exhausted, the scrape is not rejected, and all scrapers share one recent
// copy of the body.
Response Router::render_metrics(const GatewayStats& stats) {
  Response response =
      text_response(200, "text/plain; version=0.0.4; charset=utf-8",
                    targets_->metrics.render(targets_->node.status(), targets_->service.load(), stats,
                                             targets_->service.operations_metrics()));
  if (auto charge = targets_->service.response_budget()->try_charge_read(response.body.size())) {
    response.charge = *std::move(charge);
  } else {
    response.shared_body =
        shared_metrics_.get_or_store(std::exchange(response.body, {}), std::chrono::steady_clock::now());
  }
  return response;
}

}  // namespace parley::gateway
