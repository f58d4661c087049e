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
#include "node/api/readiness.h"
#include "service/common_errors.h"

namespace parley::gateway {
namespace {

constexpr auto kOriginsAreGoodFor = std::chrono::milliseconds(1000);
constexpr std::string_view kApiPrefix = "/parley.v1.";
constexpr std::string_view kHealthPrefix = "/grpc.health.v1.Health/";
// Versions v1alpha and v1 of the reflection protocol are identical apart from their names.
constexpr std::array<std::string_view, 2> kReflectionPaths = {
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"};
constexpr std::size_t kMaxWaiting = 1'000;  // Requests that may be queued until the node starts serving.
constexpr std::size_t kMaxWaitingBytes = 64UL * 1024 * 1024;
// Rendering the metrics counts the open files, which takes milliseconds on a node with many connections.
constexpr std::size_t kMetricsWorkBytes = 128UL * 1024;

// The time that a request may wait for a worker counts towards its deadline.
node::Deadline deadline_or_default(const std::optional<node::Deadline>& wanted) {
  return wanted.value_or(std::chrono::steady_clock::now() +
                         std::chrono::milliseconds(base::kDefaultDeadline_ms));
}

// Passes a stream's handle to its exchange, on the network thread. If the stream has ended by then, an
// HTTP/1.1 connection may already be serving another stream, which must keep its own handle.
void keep_handle(const std::weak_ptr<Exchange>& weak, service::Outbox& outbox,
                 std::unique_ptr<service::StreamHandle> handle) {
  if (const auto exchange = weak.lock(); exchange && !outbox.has_ended()) {
    exchange->keep(std::move(handle));
  }
}

base::Result<bool> names_known_service(const base::Result<std::string>& request) {
  return request ? Health::names_known_service(*request) : std::unexpected(request.error());
}

Response with_status(unsigned status, const base::Error& error) {
  Response response = error_response(error);
  response.status = status;
  return response;
}

Response not_allowed(std::string_view allowed) {
  Response response = with_status(405, base::refused(base::Code::unimplemented, "METHOD_NOT_ALLOWED",
                                                     fmt::format("This is asked for by {}.", allowed)));
  response.add("Allow", std::string(allowed));
  return response;
}

Response text(unsigned status, std::string_view type, std::string body) {
  Response response;
  response.status = status;
  response.add("Content-Type", std::string(type));
  response.add("Cache-Control", "no-store");
  response.body = std::move(body);
  return response;
}

Response preflight(const Request& request) {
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

Response readiness(const std::vector<std::string>& reasons, bool is_ready) {
  std::string list;
  for (const auto& reason : reasons) {
    list += (list.empty() ? "" : ",") + json_text(reason);
  }
  return text(is_ready ? 200 : 503, "application/json",
              fmt::format("{{\"ready\":{},\"reasons\":[{}]}}", is_ready, list));
}

// Returns the value of --advertise-http that would allow `url`, or an empty string if `url` is malformed.
std::string advised_address(std::string_view url) {
  const auto address = base::parse_web_address(url);
  return address ? base::origin_of(address->scheme, address->at) : std::string();
}

Response foreign_host(const Request& request) {
  const auto host = request.header("host");
  const char* const scheme = request.header("x-forwarded-proto") == "https" ? "https://" : "http://";
  const std::string address = advised_address(fmt::format("{}{}", scheme, host));
  std::string words = fmt::format("This node is not known as {}.", host);
  if (!address.empty()) {
    words += fmt::format(" Start it with --advertise-http {} if browsers call it so.", address);
  }
  return with_status(421, base::refused(base::Code::permission_denied, "FOREIGN_HOST", words));
}

Response foreign_origin(const Request& request) {
  const auto origin = request.header("origin");
  const std::string address = advised_address(origin);
  std::string words = fmt::format("Pages of {} may not call this chat.", origin);
  if (!address.empty()) {
    words += fmt::format(" If they are its own, start the nodes with --advertise-http {}", address);
  }
  return with_status(403, base::refused(base::Code::permission_denied, "FOREIGN_ORIGIN", words));
}

}  // namespace

Router::Router(const GatewayOptions& options, std::shared_ptr<Loop> loop)
    : options_(options),
      loop_(std::move(loop)),
      health_(std::make_shared<Health>(options.limits.max_health_watches)),
      reflection_(options.limits.max_reflections),
      workers_(std::make_shared<WorkerPool>(options.limits)) {}

void Router::serve(const RoutedTo& to) {
  to_.emplace(to);
  downloads_.emplace(to.service, to.node, loop_, options_.limits.max_downloads);
  origins_.emplace(to.own);
  health_->begin_serving([&node = to.node] { return node::why_not_ready(node.status()).empty(); });
  for (auto& [weak, request] : std::exchange(waiting_, {})) {
    if (const auto exchange = weak.lock()) {
      handle(exchange, std::move(request));
    }
  }
}

void Router::handle(const std::shared_ptr<Exchange>& exchange, Request request) {
  const bool is_of_health =
      request.path == "/healthz" || request.path == "/readyz" || request.path.starts_with(kHealthPrefix);
  if (!to_ && !is_of_health) {
    wait(exchange, std::move(request));
  } else if (request.path == "/metrics" && (request.verb == Verb::get || request.verb == Verb::head)) {
    send_metrics(exchange);
  } else if (request.path == "/healthz" || request.path == "/readyz" || request.path == "/metrics") {
    // These paths skip the Host check, because monitoring tools may know the node by any name.
    exchange->respond(look_up(request));
  } else if (!to_ || is_for_programs(request)) {
    // Skip the origin check. Browsers cannot send native gRPC, and before serve() this is a health check.
    handle_method(exchange, std::move(request), {});
  } else {
    handle_web(exchange, std::move(request));
  }
}

void Router::wait(const std::shared_ptr<Exchange>& exchange, Request request) {
  waiting_bytes_ += request.body.size();
  if (waiting_.size() < kMaxWaiting && waiting_bytes_ <= kMaxWaitingBytes) {
    waiting_.emplace_back(exchange, std::move(request));
  } else {
    exchange->respond(refusal(
        request, 503,
        base::refused(base::Code::unavailable, "STARTING", "This node is starting; try another node.")));
  }
}

// Handles a request that could come from a browser, so its Host and Origin headers are checked first.
void Router::handle_web(const std::shared_ptr<Exchange>& exchange, Request request) {
  refresh_origins();
  const auto verdict = exchange->is_operator() ? Origins::Verdict::welcome : origins_->judge(request);
  if (verdict == Origins::Verdict::foreign_host) {
    exchange->respond(foreign_host(request));
  } else if (verdict == Origins::Verdict::foreign_origin) {
    exchange->respond(foreign_origin(request));
  } else if (request.path.starts_with(kApiPrefix) || request.path.starts_with(kHealthPrefix)) {
    const std::string origin(request.header("origin"));
    const bool is_shared = !origin.empty() && origins_->is_own_origin(origin, request.header("host"));
    handle_method(exchange, std::move(request), is_shared ? origin : std::string());
  } else if (request.path.starts_with(kFilesPrefix) &&
             (request.verb == Verb::get || request.verb == Verb::head)) {
    downloads_->begin(exchange, request);
  } else {
    exchange->respond(look_up(request));
  }
}

void Router::refresh_origins() {
  const auto now = std::chrono::steady_clock::now();
  if (now < origins_good_until_) {
    return;
  }
  std::vector<std::string> members;
  for (const auto& peer : to_->node.status().nodes) {
    members.push_back(peer.http_address);
  }
  // Do not cache an incomplete list. The list goes into the web app's Content-Security-Policy, so a tab that
  // loads an outdated list cannot connect to the missing nodes until it is reloaded.
  const bool knows_all = std::ranges::none_of(members, &std::string::empty);
  origins_good_until_ = now + (knows_all ? kOriginsAreGoodFor : std::chrono::milliseconds(0));
  origins_->set_members(members);
}

void Router::handle_method(const std::shared_ptr<Exchange>& exchange, Request request,
                           const std::string& cors) {
  const auto answer = [&](Response response) {
    allow_origin(response, cors);
    exchange->respond(std::move(response));
  };
  const Callee* const callee = find_callee(request.path);
  if (callee == nullptr) {
    answer(refusal(request, 404, no_such_method(request.path)));
    return;
  }
  if (request.verb == Verb::options) {
    answer(preflight(request));
    return;
  }
  if (request.verb != Verb::post) {
    answer(not_allowed("POST"));
    return;
  }
  const auto dialect = Dialect::of(request, callee->kind);
  if (!dialect) {
    const auto accepted = Dialect::accepted_types(callee->kind);
    Response response =
        with_status(415, base::refused(base::Code::invalid_argument, "CONTENT_TYPE",
                                       fmt::format("{} takes {}, not \"{}\".", callee->name, accepted,
                                                   request.header("content-type"))));
    response.add("Accept-Post", accepted);
    answer(std::move(response));
  } else if (callee->kind == service::MethodKind::unary) {
    call(exchange, {*callee, *dialect, cors}, std::move(request));
  } else {
    open(exchange, {*callee, *dialect, cors}, std::move(request));
  }
}

template <class Done>
void Router::decode(const Exchange& exchange, const Called& called, Request& request, node::Deadline deadline,
                    Done done) {
  auto message = called.dialect.take_message(request);
  if (!message) {
    done(std::unexpected(std::move(message).error()));
  } else if (auto decoded = try_decode(called.callee, *message, kMaxInlineWorkBytes)) {
    done(*std::move(decoded));
  } else {
    decode_on_worker(*workers_, {.callee = called.callee,
                                 .message = *std::move(message),
                                 .client = exchange.client(),
                                 .deadline = deadline,
                                 .header_bytes = request.header("authorization").size(),
                                 .done = std::move(done)});
  }
}

void Router::call(const std::shared_ptr<Exchange>& exchange, const Called& called, Request request) {
  const auto unary = std::make_shared<UnaryCall>(exchange, called, loop_, workers_);
  const auto wanted_deadline = called.dialect.check_headers(request);
  if (!wanted_deadline) {
    unary->answer(std::unexpected(wanted_deadline.error()));
    return;
  }
  const node::Deadline deadline = deadline_or_default(*wanted_deadline);
  // A method without an id belongs to the gRPC health protocol.
  if (called.callee.id.is_none()) {
    decode(*exchange, called, request, deadline,
           [unary, health = health_](const base::Result<std::string>& bytes) {
             unary->post([unary, health, is_known = names_known_service(bytes)] {
               unary->answer(health->check(is_known));
             });
           });
    return;
  }
  service::CallContext context = context_of(*exchange, called.callee, request, deadline);
  context.executor = unary;
  decode(*exchange, called, request, deadline,
         [&api = to_->service, method = called.callee.id, unary,
          context = std::move(context)](const base::Result<std::string>& bytes) mutable {
           if (!bytes) {
             unary->answer(std::unexpected(bytes.error()));
             return;
           }
           api.call(method, *bytes, std::move(context),
                    [unary](base::Result<service::Answer> result) { unary->answer(std::move(result)); });
         });
}

service::CallContext Router::context_of(const Exchange& exchange, const Callee& callee,
                                        const Request& request,
                                        const std::optional<node::Deadline>& deadline) {
  service::CallContext context{.authorization = std::string(request.header("authorization")),
                               .deadline = deadline,
                               .executor = loop_,
                               .is_operator = callee.knows_operator && exchange.is_operator()};
  if (callee.is_audited) {
    context.address = client_address(exchange.other_host(), request, options_.proxies);
    if (options_.proxies.empty() && request.has_header("x-forwarded-for") &&
        !std::exchange(has_told_of_proxy_, true)) {
      spdlog::warn(
          "{0} seems to be a proxy. If it is yours, say --proxies {0}: until then, all behind it share one "
          "budget of wrong passwords",
          context.address);
    }
    context.user_agent = request.header("user-agent").substr(0, node::kMaxUserAgentBytes);
  }
  return context;
}

std::shared_ptr<service::Outbox> Router::begin_stream(const std::shared_ptr<Exchange>& exchange,
                                                      const Called& called,
                                                      const std::optional<node::Deadline>& deadline) {
  auto outbox =
      open_outbox(exchange, loop_, options_.limits.max_queued_events, options_.limits.max_queued_size_bytes);
  outbox->use_encoder([events = events_, &callee = called.callee, codec = called.dialect.codec()](
                          std::string message, service::AnswerBudget* budget) {
    return events->encode(callee, codec, std::move(message), budget);
  });
  StreamStart start{
      .head = called.dialect.stream_head(),
      .outbox = outbox,
      .encode_end = [dialect = called.dialect](const base::Error& why) { return dialect.stream_end(why); },
      .deadline = deadline};
  allow_origin(start.head, called.cors);
  exchange->begin_stream(std::move(start));
  return outbox;
}

void Router::open(const std::shared_ptr<Exchange>& exchange, const Called& called, Request request) {
  const auto deadline = called.dialect.check_headers(request);
  const auto outbox = begin_stream(exchange, called, deadline.value_or(std::nullopt));
  if (!deadline) {
    outbox->finish(deadline.error());
    return;
  }
  const auto post = [loop = loop_, client = exchange->client()](Loop::Task task) {
    loop->post_for(client, Lane::requests, std::move(task));
  };
  const std::weak_ptr weak(exchange);
  if (called.callee.id.is_none()) {
    decode(*exchange, called, request, deadline_or_default(*deadline),
           [post, weak, outbox, health = health_](const base::Result<std::string>& bytes) {
             post([weak, outbox, health, is_known = names_known_service(bytes)] {
               keep_handle(weak, *outbox, health->watch(is_known, outbox));
             });
           });
    return;
  }
  decode(*exchange, called, request, deadline_or_default(*deadline),
         [post, weak, outbox, &api = to_->service, method = called.callee.id,
          context = context_of(*exchange, called.callee, request, *deadline)](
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

std::shared_ptr<Listener> Router::listen(const std::shared_ptr<Exchange>& exchange, const Request& head) {
  static constexpr Callee kReflection{.service = kReflectionService, .name = "ServerReflectionInfo"};
  const auto dialect = Dialect::of(head, service::MethodKind::server_stream);
  if (is_for_programs(head) && find_callee(head.path) == nullptr &&
      std::ranges::find(kReflectionPaths, head.path) == kReflectionPaths.end()) {
    // Reject an unknown method now, because a streaming client may wait for a response before it ends its
    // request.
    exchange->respond(refusal(head, 404, no_such_method(head.path)));
    return nullptr;
  }
  if (std::ranges::find(kReflectionPaths, head.path) == kReflectionPaths.end() || head.verb != Verb::post ||
      !dialect || dialect->codec() != Codec::proto) {
    return nullptr;
  }
  const auto deadline = dialect->check_headers(head);
  const auto outbox = begin_stream(exchange, {kReflection, *dialect, {}}, deadline.value_or(std::nullopt));
  if (to_) {
    outbox->use_budget(to_->service.answers());
  }
  auto listener = reflection_.listen(outbox);
  if (!deadline) {
    listener->on_refused(deadline.error());
  }
  return listener;
}

Response Router::refusal(const Request& head, unsigned status, const base::Error& error) {
  return refusal_of(head, status, error);
}

Response Router::look_up(const Request& request) {
  if (request.verb != Verb::get && request.verb != Verb::head) {
    return not_allowed("GET, HEAD");
  }
  if (request.path == "/healthz") {
    return text(200, "application/json", "{\"alive\":true}");
  }
  if (request.path == "/readyz") {
    return to_ ? ready() : readiness({"the node is starting"}, false);
  }
  if (auto file = page_.get(request, origins_->connect_sources(), options_.encryption.keyring != nullptr)) {
    // Browsers apply HSTS to all ports of a host name, so send it only if the chat has that name to itself.
    const base::WebAddress& told = options_.advertise;
    if (options_.encryption.is_demanded() && told.path == "/" && !told.at.is_loopback() &&
        request.header("host") == told.at.host) {
      file->add("Strict-Transport-Security", "max-age=31536000");
    }
    return *std::move(file);
  }
  return text(
      404, "text/plain; charset=utf-8",
      "There is nothing here; the page is at /.\n"
      "A proxy that has the chat under a path must take that path off. In nginx both end in a slash:\n"
      "location /chat/ { proxy_pass http://HOST:PORT/; }\n");
}

Response Router::ready() const {
  const node::NodeStatus status = to_->node.status();
  auto reasons = node::why_not_ready(status);
  const bool is_ready = reasons.empty();
  if (!status.alarm.empty()) {
    reasons.push_back(status.alarm);
  }
  return readiness(reasons, is_ready);
}

void Router::send_metrics(const std::shared_ptr<Exchange>& exchange) {
  const ClientId client = exchange->client();
  HttpCounts counts = to_->http_counts();
  counts.longest_loop_stall = loop_->longest_recent_stall();
  const auto render = [this, client, weak = std::weak_ptr(exchange), counts = std::move(counts)] {
    loop_->post_for(client, Lane::requests, [weak, response = render_metrics(counts)]() mutable {
      if (const auto living = weak.lock()) {
        living->respond(std::move(response));
      }
    });
  };
  // The job declares more memory than it holds, so that a connection can queue only a few hundred scrapes.
  if (!workers_->try_submit(client, kMetricsWorkBytes, kMetricsWorkBytes, render)) {
    exchange->respond(error_response(service::overloaded()));
  }
}

// Metrics matter most when the node is overloaded. So if the budget for unread responses is exhausted, the
// scrape is not rejected, and all scrapers share one recent copy of the body.
Response Router::render_metrics(const HttpCounts& counts) {
  Response response = text(200, "text/plain; version=0.0.4; charset=utf-8",
                           to_->metrics.render(to_->node.status(), to_->service.load(), counts));
  if (auto charge = to_->service.answers()->charge_answer(response.body.size())) {
    response.charge = *std::move(charge);
  } else {
    response.shared_body =
        crowded_metrics_.take(std::exchange(response.body, {}), std::chrono::steady_clock::now());
  }
  return response;
}

}  // namespace parley::gateway
