#include "gateway/gateway.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <future>
#include <utility>
#include <vector>

#include "gateway/monitoring/metrics.h"
#include "gateway/net/event_loop.h"
#include "gateway/router.h"
#include "gateway/server/https_redirect_on_http_port.h"
#include "gateway/server/listener.h"

namespace parley::gateway {
namespace {

// How often the gateway checks whether gRPC health watchers must be notified of a change.
constexpr auto kHealthPollInterval = std::chrono::milliseconds(250);
// The response budget until serve() installs the service's budget. The redirect port keeps a separate budget
// of this size.
constexpr std::size_t kStartupResponseBudgetBytes = 16UL * 1024 * 1024;

// The redirect port serves only short requests without a body. Its low limits keep it from using up the
// memory and the file descriptors that the other ports need.
GatewayLimits redirect_port_limits(GatewayLimits limits) {
  limits.max_connections = 128;
  limits.max_refused_connections = 16;
  limits.max_http2_streams = 16;
  limits.max_body_bytes = limits.small_body_bytes;
  limits.max_incoming_body_bytes = 16 * limits.small_body_bytes;
  limits.body_timeout = limits.header_timeout;
  limits.idle_timeout = limits.header_timeout;
  return limits;
}

}  // namespace

struct Gateway::State : std::enable_shared_from_this<State> {
  State(GatewayOptions the_options, std::shared_ptr<EventLoop> the_loop)
      : options(std::move(the_options)),
        owns_loop(the_loop == nullptr),
        loop(owns_loop ? std::make_shared<EventLoop>() : std::move(the_loop)) {}

  [[nodiscard]] std::expected<void, std::string> listen(base::Address& at, const char* purpose) const;
  [[nodiscard]] std::expected<void, std::string> open_redirect_port();
  [[nodiscard]] std::vector<base::WebAddress> own_addresses() const;
  void poll_health();

  GatewayOptions options;
  const bool owns_loop;
  const std::shared_ptr<EventLoop> loop;
  std::unique_ptr<Router> router;
  std::unique_ptr<Listener> listener;
  // These two are null if the redirect port is off.
  std::unique_ptr<RedirectPort> redirect_handler;
  std::unique_ptr<Listener> redirect_listener;
  bool is_stopped = false;
};

std::expected<void, std::string> Gateway::State::listen(base::Address& at, const char* purpose) const {
  const auto port = listener->listen(at);
  if (!port) {
    return std::unexpected(
        fmt::format("cannot listen for {} on {}: {}", purpose, base::to_string(at), port.error()));
  }
  at.port = *port;
  return {};
}

std::expected<void, std::string> Gateway::State::open_redirect_port() {
  if (!options.redirect || !options.tls_policy.certificate_manager) {
    return {};
  }
  redirect_handler =
      std::make_unique<RedirectPort>(options.tls_policy.certificate_manager, options.advertise);
  auto opened = std::make_unique<Listener>(
      *loop, *redirect_handler,
      Listener::Options{
          .limits = redirect_port_limits(options.limits),
          .response_budget = std::make_shared<service::ResponseBudget>(kStartupResponseBudgetBytes)});
  const auto port = opened->listen(*options.redirect);
  if (port) {
    options.redirect->port = *port;
    redirect_listener = std::move(opened);
    return {};
  }
  const std::string error = fmt::format(
      "cannot listen for redirects to https on {}: {}; free that port, or set redirect-http to off",
      base::to_string(*options.redirect), port.error());
  if (!options.is_redirect_optional) {
    return std::unexpected(error);
  }
  spdlog::warn("{}", error);
  return {};
}

std::vector<base::WebAddress> Gateway::State::own_addresses() const {
  const auto scheme = options.tls_policy.requires_tls() ? base::WebScheme::https : base::WebScheme::http;
  std::vector<base::WebAddress> own = {{.scheme = scheme, .host_port = options.listen}, options.advertise};
  if (options.clients) {
    own.push_back({.scheme = scheme, .host_port = *options.clients});
  }
  return own;
}

void Gateway::State::poll_health() {
  router->health().notify_watchers();
  loop->post_after(kHealthPollInterval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->poll_health();
    }
  });
}

std::expected<std::unique_ptr<Gateway>, std::string> Gateway::listen(GatewayOptions options,
                                                                     std::shared_ptr<EventLoop> loop) {
  auto state = std::make_shared<State>(std::move(options), std::move(loop));
  GatewayOptions& effective = state->options;
  state->router = std::make_unique<Router>(effective, state->loop);
  state->listener = std::make_unique<Listener>(
      *state->loop, *state->router,
      Listener::Options{
          .limits = effective.limits,
          .response_budget = std::make_shared<service::ResponseBudget>(kStartupResponseBudgetBytes),
          .on_peer = {},
          .tls_policy = effective.tls_policy});
  std::expected<void, std::string> listening;
  if (effective.clients) {
    listening = state->listen(*effective.clients, "clients");
  }
  if (listening) {
    listening = state->listen(effective.listen, "HTTP");
  }
  if (!listening) {
    return std::unexpected(std::move(listening).error());
  }
  auto& advertised = effective.advertise.host_port;
  if (advertised.host.empty()) {
    advertised = effective.listen;
  } else if (advertised.port == 0) {
    advertised.port = effective.listen.port;
  }
  if (auto opened = state->open_redirect_port(); !opened) {
    return std::unexpected(std::move(opened).error());
  }
  if (state->owns_loop) {
    state->loop->start();
  }
  state->loop->run_and_wait([&state] {
    state->listener->start();
    if (state->redirect_listener) {
      state->redirect_listener->start();
    }
    state->poll_health();
  });
  return std::unique_ptr<Gateway>(new Gateway(std::move(state)));
}

Gateway::Gateway(std::shared_ptr<State> state) : state_(std::move(state)) {}

Gateway::~Gateway() { stop(std::chrono::milliseconds(0)); }

std::uint16_t Gateway::port() const { return state_->options.listen.port; }

std::uint16_t Gateway::client_port() const {
  return state_->options.clients ? state_->options.clients->port : port();
}

std::optional<std::uint16_t> Gateway::redirect_port() const {
  return state_->redirect_listener ? std::optional(state_->options.redirect->port) : std::nullopt;
}

void Gateway::serve(service::Service& service, const node::ChatNode& node, Metrics& metrics) {
  state_->loop->run_and_wait([&] {
    state_->listener->set_response_budget(service.response_budget());
    state_->router->serve(
        {.service = service,
         .node = node,
         .metrics = metrics,
         .gateway_stats = [listener = state_->listener.get()] { return listener->counts(); },
         .own_addresses = state_->own_addresses()});
  });
}

void Gateway::open_admin(int listening) {
  state_->loop->run_and_wait([this, listening] { state_->listener->open_admin(listening); });
}

void Gateway::close_admin() {
  state_->loop->run_and_wait([this] { state_->listener->close_admin(); });
}

void Gateway::stop(std::chrono::milliseconds grace) {
  if (std::exchange(state_->is_stopped, true)) {
    return;
  }
  std::promise<void> drained;
  state_->loop->run_and_wait([this, &drained] {
    state_->router->begin_shutdown();
    if (state_->redirect_listener) {
      state_->redirect_listener->drain([] {});
      state_->redirect_listener->close_all();
    }
    state_->listener->drain([&drained] { drained.set_value(); });
  });
  (void)drained.get_future().wait_for(grace);
  state_->loop->run_and_wait([this] { state_->listener->close_all(); });
  state_->router->stop_workers();
  if (state_->owns_loop) {
    state_->loop->stop();
  } else {
    // Wait for the tasks that post() has queued on the shared loop. Tasks from post_for() may still run
    // later.
    state_->loop->run_and_wait([] {});
  }
}

}  // namespace parley::gateway
