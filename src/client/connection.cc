#include "client/connection.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <utility>

namespace parley::client {
namespace {

// How long to wait for a channel that had already failed to connect again.
constexpr std::chrono::milliseconds kSecondChance{100};

grpc::ChannelArguments channel_arguments(Keepalive keepalive) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, static_cast<int>(keepalive.interval.count()));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, static_cast<int>(keepalive.timeout.count()));
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Disable gRPC's retries. Only this library's retries keep track of whether a write's outcome is unknown.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  // Ignore an HTTP proxy set in the environment. Such a proxy is meant for the internet, not for nodes on
  // loopback or a private network.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 1'000);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1'000);
  // Do not share connections between clients in one process, so that each client detects failures by itself.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetUserAgentPrefix("parley");  // Session lists show this as the device.
  return arguments;
}

}  // namespace

gpr_timespec to_grpc_deadline(std::chrono::steady_clock::time_point deadline) {
  const auto left =
      std::chrono::duration_cast<std::chrono::nanoseconds>(deadline - std::chrono::steady_clock::now());
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(left.count(), GPR_TIMESPAN));
}

Connection::Connection(base::Address address, Keepalive keepalive, base::HostFinder& hosts,
                       std::optional<tls::Trust> tls)
    : address_(std::move(address)),
      name_(base::to_string(address_)),
      keepalive_(keepalive),
      hosts_(hosts),
      tls_(std::move(tls)) {
  (void)line();  // Starts resolving the host name.
}

Connection::LinePtr Connection::in_use() const {
  const std::scoped_lock lock(mutex_);
  return line_;
}

Connection::LinePtr Connection::line_to(const std::string& target) const {
  const std::scoped_lock lock(mutex_);
  if (!line_ || line_->target != target) {
    grpc::ChannelArguments arguments = channel_arguments(keepalive_);
    // `target` holds numeric addresses, so set the name that the server's certificate must match.
    const std::string name =
        tls_ && !tls_->name.empty() ? base::to_string(base::Address{tls_->name, address_.port}) : name_;
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, name);
    const auto credentials = tls_ ? grpc::SslCredentials({.pem_root_certs = tls_->authorities_pem})
                                  : grpc::InsecureChannelCredentials();
    const auto channel = grpc::CreateCustomChannel(target, credentials, arguments);
    line_ = std::make_shared<const Line>(Line{.target = target,
                                              .channel = channel,

                                              .messages = v1::MessageService::NewStub(channel),
                                              .cluster = v1::ClusterService::NewStub(channel)});
  }
  return line_;
}

Connection::LinePtr Connection::line() const {
  auto present = in_use();
  if (present && present->channel->GetState(false) == GRPC_CHANNEL_READY) {
    return present;
  }
  if (const auto found = hosts_.find(address_.host)) {
    return line_to(base::grpc_target(*found, address_.port));
  }
  return present ? present : line_to(name_);
}

Connected Connection::connect(std::chrono::steady_clock::time_point deadline) const {
  if (in_use()->channel->GetState(false) == GRPC_CHANNEL_READY) {
    return Connected::yes;
  }
  const auto found = hosts_.find(address_.host, deadline);
  if (!found) {
    return found.error() == base::HostFinder::Missing::no_such_host ? Connected::refused : Connected::no;
  }
  return connect(*line_to(base::grpc_target(*found, address_.port))->channel, deadline);
}

// static
Connected Connection::connect(grpc::Channel& channel, std::chrono::steady_clock::time_point deadline) {
  grpc_connectivity_state state = channel.GetState(true);
  // An earlier failure may be out of date, because the server may have come back during the channel's
  // backoff. So reconnect now. gRPC stays in TRANSIENT_FAILURE while it reconnects, and also if that fails,
  // so only a success can be observed. Wait only briefly for it: the channel keeps reconnecting in the
  // background, and a later call finds it ready.
  if (state == GRPC_CHANNEL_TRANSIENT_FAILURE) {
    grpc::experimental::ChannelResetConnectionBackoff(&channel);
    const auto until = std::min<std::chrono::steady_clock::time_point>(
        deadline, std::chrono::steady_clock::now() + kSecondChance);
    if (!channel.WaitForStateChange(state, to_grpc_deadline(until))) {
      return Connected::refused;
    }
    state = channel.GetState(true);
  }
  while (state != GRPC_CHANNEL_READY) {
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN) {
      return Connected::refused;
    }
    if (!channel.WaitForStateChange(state, to_grpc_deadline(deadline))) {
      return Connected::no;
    }
    state = channel.GetState(true);
  }
  return Connected::yes;
}

}  // namespace parley::client
