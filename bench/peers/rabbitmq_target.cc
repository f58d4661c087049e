#include "peers/rabbitmq_target.h"

#ifdef PARLEY_HAS_RABBITMQ

#include <amqp.h>
#include <amqp_framing.h>
#include <amqp_tcp_socket.h>
#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

namespace parley::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* kQueue = "load";
constexpr timeval kConnectTimeout{.tv_sec = 10, .tv_usec = 0};

struct ConnectionDeleter {
  void operator()(amqp_connection_state_t connection) const { amqp_destroy_connection(connection); }
};
using Connection = std::unique_ptr<amqp_connection_state_t_, ConnectionDeleter>;

// Returns an error message if `reply` reports that the operation `what` failed.
std::optional<std::string> reply_error(const amqp_rpc_reply_t& reply, const char* what) {
  switch (reply.reply_type) {
    case AMQP_RESPONSE_NORMAL:
      return std::nullopt;
    case AMQP_RESPONSE_SERVER_EXCEPTION:
      return fmt::format("{}: refused with {}", what, amqp_method_name(reply.reply.id));
    default:
      return fmt::format("{}: {}", what, amqp_error_string2(reply.library_error));
  }
}

std::expected<Connection, std::string> connect(const std::string& server) {
  Connection connection(amqp_new_connection());
  amqp_socket_t* socket = amqp_tcp_socket_new(connection.get());
  const std::size_t colon = server.rfind(':');
  const std::string host = server.substr(0, colon);
  const int port = std::atoi(server.c_str() + colon + 1);
  if (const int status = amqp_socket_open_noblock(socket, host.c_str(), port, &kConnectTimeout);
      status != AMQP_STATUS_OK) {
    return std::unexpected(fmt::format("{}: {}", server, amqp_error_string2(status)));
  }
  const amqp_rpc_reply_t reply =
      amqp_login(connection.get(), AMQP_DEFAULT_VHOST, AMQP_DEFAULT_MAX_CHANNELS, AMQP_DEFAULT_FRAME_SIZE,
                 AMQP_DEFAULT_HEARTBEAT, AMQP_SASL_METHOD_PLAIN, "guest", "guest");
  if (auto error = reply_error(reply, "login")) {
    return std::unexpected(std::move(*error));
  }
  return connection;
}

std::optional<std::string> open_channel(amqp_connection_state_t connection, amqp_channel_t channel) {
  amqp_channel_open(connection, channel);
  return reply_error(amqp_get_rpc_reply(connection), "channel.open");
}

// Each client has its own AMQP channel. The clients of a server are spread evenly over its connections.
class RabbitmqTarget final : public Target {
 public:
  RabbitmqTarget(std::vector<Connection> connections, const TargetOptions& flags)
      : connections_(std::move(connections)),
        in_flight_(flags.clients),
        body_size_bytes_(flags.body_size_bytes) {
    for (const Connection& connection : connections_) {
      polled_.push_back({.fd = amqp_get_sockfd(connection.get()), .events = POLLIN, .revents = 0});
    }
  }

  // Opens each client's channel and enables publisher confirms. Returns an error message on failure.
  [[nodiscard]] std::optional<std::string> open_channels() {
    for (std::size_t client = 0; client < in_flight_.size(); ++client) {
      amqp_connection_state_t connection = connection_of(client);
      if (auto error = open_channel(connection, channel_of(client))) {
        return error;
      }
      amqp_confirm_select(connection, channel_of(client));
      if (auto error = reply_error(amqp_get_rpc_reply(connection), "confirm.select")) {
        return error;
      }
    }
    return std::nullopt;
  }

  void start_operation(std::size_t client) override {
    std::string body(body_size_bytes_, static_cast<char>('a' + client % 26));
    amqp_basic_properties_t properties{};
    properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG;
    properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
    const int status = amqp_basic_publish(connection_of(client), channel_of(client), amqp_empty_bytes,
                                          amqp_cstring_bytes(kQueue), 0, 0, &properties,
                                          {.len = body.size(), .bytes = body.data()});
    in_flight_[client] = true;
    if (status != AMQP_STATUS_OK) {
      finish_operation(client, amqp_error_string2(status));
    }
  }

  [[nodiscard]] std::optional<OperationResult> wait_for_result(Clock::time_point until) override {
    while (true) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now());
      if (left.count() <= 0) {
        return std::nullopt;
      }
      if (!results_.empty()) {
        OperationResult first = std::move(results_.front());
        results_.pop_front();
        return first;
      }
      if (::poll(polled_.data(), polled_.size(), static_cast<int>(left.count())) > 0) {
        for (std::size_t i = 0; i < polled_.size(); ++i) {
          if (polled_[i].revents != 0) {
            read(i);
          }
        }
      }
    }
  }

 private:
  [[nodiscard]] amqp_connection_state_t connection_of(std::size_t client) const {
    return connections_[client % connections_.size()].get();
  }
  [[nodiscard]] amqp_channel_t channel_of(std::size_t client) const {
    return static_cast<amqp_channel_t>(client / connections_.size() + 1);  // Channel 0 is reserved by AMQP.
  }

  void finish_operation(std::size_t client, std::string error) {
    if (in_flight_[client]) {
      in_flight_[client] = false;
      results_.push_back({.client = client, .error = std::move(error)});
    }
  }

  // Handles all frames that have arrived on the connection `index`.
  void read(std::size_t index) {
    amqp_connection_state_t connection = connections_[index].get();
    const timeval no_wait{};
    do {
      amqp_frame_t frame{};
      const int status = amqp_simple_wait_frame_noblock(connection, &frame, &no_wait);
      if (status == AMQP_STATUS_TIMEOUT) {
        return;
      }
      if (status != AMQP_STATUS_OK) {
        polled_[index].fd = -1;  // poll() ignores negative descriptors.
        for (std::size_t client = index; client < in_flight_.size(); client += connections_.size()) {
          finish_operation(client, amqp_error_string2(status));
        }
        return;
      }
      if (frame.frame_type == AMQP_FRAME_METHOD && frame.channel > 0) {
        const amqp_method_number_t answer = frame.payload.method.id;
        finish_operation((frame.channel - 1U) * connections_.size() + index,
                         answer == AMQP_BASIC_ACK_METHOD ? "" : amqp_method_name(answer));
      }
      amqp_maybe_release_buffers(connection);
    } while (amqp_data_in_buffer(connection) != 0);
  }

  std::vector<Connection> connections_;
  // The sockets that are passed to poll(), one for each element of `connections_`.
  std::vector<pollfd> polled_;
  std::vector<bool> in_flight_;          // For each client, whether it has an operation in progress.
  std::deque<OperationResult> results_;  // Results that have not been returned to the caller yet.
  std::size_t body_size_bytes_;
};

}  // namespace

std::optional<std::string> declare_queue(const std::vector<std::string>& servers) {
  const auto connection = connect(servers.front());
  if (!connection) {
    return connection.error();
  }
  constexpr amqp_channel_t kChannel = 1;
  if (auto error = open_channel(connection->get(), kChannel)) {
    return error;
  }
  std::array<amqp_table_entry_t, 2> entries{};
  entries[0].key = amqp_cstring_bytes("x-queue-type");
  entries[0].value.kind = AMQP_FIELD_KIND_UTF8;
  entries[0].value.value.bytes = amqp_cstring_bytes("quorum");
  entries[1].key = amqp_cstring_bytes("x-quorum-initial-group-size");
  entries[1].value.kind = AMQP_FIELD_KIND_I64;
  entries[1].value.value.i64 = static_cast<std::int64_t>(servers.size());
  amqp_queue_declare(connection->get(), kChannel, amqp_cstring_bytes(kQueue), 0, 1, 0, 0,
                     {.num_entries = static_cast<int>(entries.size()), .entries = entries.data()});
  return reply_error(amqp_get_rpc_reply(connection->get()), "queue.declare");
}

TargetOrError make_rabbitmq_target(const TargetOptions& flags) {
  std::vector<Connection> connections;
  for (std::size_t i = 0; i < flags.servers.size() * kConnectionsPerServer; ++i) {
    auto connection = connect(flags.servers[i % flags.servers.size()]);
    if (!connection) {
      return std::unexpected(std::move(connection.error()));
    }
    connections.push_back(std::move(*connection));
  }
  auto target = std::make_unique<RabbitmqTarget>(std::move(connections), flags);
  if (auto error = target->open_channels()) {
    return std::unexpected(std::move(*error));
  }
  return target;
}

}  // namespace parley::bench

#else  // librabbitmq is optional, because only this benchmark needs it.

namespace parley::bench {
namespace {

constexpr const char* kNotBuiltMessage =
    "built without RabbitMQ support; to add it, run: apt-get install librabbitmq-dev && cmake --preset "
    "release && ninja -C build/release peer_load";

}  // namespace

std::optional<std::string> declare_queue(const std::vector<std::string>& /*servers*/) {
  return kNotBuiltMessage;
}

TargetOrError make_rabbitmq_target(const TargetOptions& /*flags*/) {
  return std::unexpected(kNotBuiltMessage);
}

}  // namespace parley::bench

#endif
