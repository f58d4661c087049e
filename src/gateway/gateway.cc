#include "gateway/gateway.h"

#include <fmt/format.h>

#include <future>
#include <utility>
#include <vector>

#include "gateway/monitoring/metrics.h"
#include "gateway/net/event_loop.h"
#include "gateway/router.h"
#include "gateway/server/listener.h"

namespace parley::gateway {
namespace {

// The longest delay before gRPC health watchers are notified of a change.
constexpr auto kHealthPeriod = std::chrono::milliseconds(250);
// The budget for unread responses until serve() installs the service's budget.
constexpr std::size_t kEarlyAnswerBytes = 16UL * 1024 * 1024;

}  // namespace

struct Gateway::State : std::enable_shared_from_this<State> {
  State(GatewayOptions the_options, std::shared_ptr<Loop> the_loop)
      : options(std::move(the_options)),
        owns_loop(the_loop == nullptr),
        loop(owns_loop ? std::make_shared<Loop>() : std::move(the_loop)) {}

  [[nodiscard]] std::expected<void, std::string> listen(base::Address& at, const char* for_whom) const;
  [[nodiscard]] std::vector<base::WebAddress> own_addresses() const;
  void look_at_health();

  GatewayOptions options;
  const bool owns_loop;
  const std::shared_ptr<Loop> loop;
  std::unique_ptr<Router> router;
  std::unique_ptr<Doorway> doorway;
  bool is_stopped = false;
};

std::expected<void, std::string> Gateway::State::listen(base::Address& at, const char* for_whom) const {
  const auto port = doorway->listen(at);
  if (!port) {
    return std::unexpected(
        fmt::format("cannot listen for {} on {}: {}", for_whom, base::to_string(at), port.error()));
  }
  at.port = *port;
  return {};
}

std::vector<base::WebAddress> Gateway::State::own_addresses() const {
  const auto scheme = options.encryption.is_demanded() ? base::WebScheme::https : base::WebScheme::http;
  std::vector<base::WebAddress> own = {{.scheme = scheme, .at = options.listen}, options.advertise};
  if (options.clients) {
    own.push_back({.scheme = scheme, .at = *options.clients});
  }
  return own;
}

void Gateway::State::look_at_health() {
  router->health().look();
  loop->post_after(kHealthPeriod, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->look_at_health();
    }
  });
}

std::expected<std::unique_ptr<Gateway>, std::string> Gateway::listen(GatewayOptions options,
                                                                     std::shared_ptr<Loop> loop) {
  auto state = std::make_shared<State>(std::move(options), std::move(loop));
  GatewayOptions& settled = state->options;
  state->router = std::make_unique<Router>(settled, state->loop);
  state->doorway = std::make_unique<Doorway>(
      *state->loop, *state->router,
      Doorway::Options{.limits = settled.limits,
                       .answers = std::make_shared<service::AnswerBudget>(kEarlyAnswerBytes),
                       .on_node = {},
                       .encryption = settled.encryption});
  std::expected<void, std::string> listening;
  if (settled.clients) {
    listening = state->listen(*settled.clients, "clients");
  }
  if (listening) {
    listening = state->listen(settled.listen, "HTTP");
  }
  if (!listening) {
    return std::unexpected(std::move(listening).error());
  }
  auto& advertised = settled.advertise.at;
  if (advertised.host.empty()) {
    advertised = settled.listen;
  } else if (advertised.port == 0) {
    advertised.port = settled.listen.port;
  }
  if (state->owns_loop) {
    state->loop->start();
  }
  state->loop->run([&state] {
    state->doorway->begin();
    state->look_at_health();
  });
  return std::unique_ptr<Gateway>(new Gateway(std::move(state)));
}

Gateway::Gateway(std::shared_ptr<State> state) : state_(std::move(state)) {}

Gateway::~Gateway() { stop(std::chrono::milliseconds(0)); }

std::uint16_t Gateway::port() const { return state_->options.listen.port; }

std::uint16_t Gateway::client_port() const {
  return state_->options.clients ? state_->options.clients->port : port();
}

void Gateway::serve(service::Service& service, const node::ChatNode& node, Metrics& metrics) {
  state_->loop->run([&] {
    state_->doorway->use_budget(service.answers());
    state_->router->serve({.service = service,
                           .node = node,
                           .metrics = metrics,
                           .http_counts = [doorway = state_->doorway.get()] { return doorway->counts(); },
                           .own = state_->own_addresses()});
  });
}

void Gateway::open_admin(int listening) {
  state_->loop->run([this, listening] { state_->doorway->open_admin(listening); });
}

void Gateway::close_admin() {
  state_->loop->run([this] { state_->doorway->close_admin(); });
}

void Gateway::stop(std::chrono::milliseconds grace) {
  if (std::exchange(state_->is_stopped, true)) {
    return;
  }
  std::promise<void> all_gone;
  state_->loop->run([this, &all_gone] {
    state_->router->health().end();
    state_->doorway->drain([&all_gone] { all_gone.set_value(); });
  });
  (void)all_gone.get_future().wait_for(grace);
  state_->loop->run([this] { state_->doorway->close_all(); });
  state_->router->stop_workers();
  if (state_->owns_loop) {
    state_->loop->stop();
  } else {
    state_->loop->run([] {});  // Wait for the handlers that were already queued on the shared loop.
  }
}

}  // namespace parley::gateway
