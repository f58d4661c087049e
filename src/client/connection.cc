#include "client/connection.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <utility>

namespace parley::client {
namespace {

// How long to wait for a reconnection if the channel's previous attempt to connect has failed.
constexpr std::chrono::milliseconds kReconnectWait{100};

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
  arguments.SetUserAgentPrefix("parley");  // Lists of sessions show this user agent as the session's device.
  return arguments;
}

}  // namespace

gpr_timespec to_grpc_deadline(std::chrono::steady_clock::time_point deadline) {
  const auto remaining =
      std::chrono::duration_cast<std::chrono::nanoseconds>(deadline - std::chrono::steady_clock::now());
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(remaining.count(), GPR_TIMESPAN));
}

Connection::Connection(base::Address address, Keepalive keepalive, base::HostResolver& resolver,
                       std::optional<tls::Trust> tls)
    : address_(std::move(address)),
      name_(base::to_string(address_)),
      keepalive_(keepalive),
      resolver_(resolver),
      tls_(std::move(tls)) {
  (void)transport();  // Starts resolving the host name.
}

Connection::TransportPtr Connection::current_transport() const {
  const std::scoped_lock lock(mutex_);
  return transport_;
}

Connection::TransportPtr Connection::transport_to(const std::string& target) const {
  const std::scoped_lock lock(mutex_);
  if (!transport_ || transport_->target != target) {
    grpc::ChannelArguments arguments = channel_arguments(keepalive_);
    // `target` holds numeric addresses, so set the name that the server's certificate must match.
    const std::string name =
        tls_ && !tls_->name.empty() ? base::to_string(base::Address{tls_->name, address_.port}) : name_;
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, name);
    const auto credentials = tls_ ? grpc::SslCredentials({.pem_root_certs = tls_->authorities_pem})
                                  : grpc::InsecureChannelCredentials();
    const auto channel = grpc::CreateCustomChannel(target, credentials, arguments);
    transport_ =
        std::make_shared<const Transport>(Transport{.target = target,
                                                    .channel = channel,

                                                    .messages = v1::MessageService::NewStub(channel),
                                                    .cluster = v1::ClusterService::NewStub(channel)});
  }
  return transport_;
}

Connection::TransportPtr Connection::transport() const {
  auto current = current_transport();
  if (current && current->channel->GetState(false) == GRPC_CHANNEL_READY) {
    return current;
  }
  if (const auto found = resolver_.resolve(address_.host)) {
    return transport_to(base::grpc_target(*found, address_.port));
  }
  return current ? current : transport_to(name_);
}

ConnectResult Connection::connect(std::chrono::steady_clock::time_point deadline) const {
  if (current_transport()->channel->GetState(false) == GRPC_CHANNEL_READY) {
    return ConnectResult::connected;
  }
  const auto found = resolver_.resolve(address_.host, deadline);
  if (!found) {
    return found.error() == base::HostResolver::ResolveError::no_such_host ? ConnectResult::refused
                                                                           : ConnectResult::timed_out;
  }
  return connect(*transport_to(base::grpc_target(*found, address_.port))->channel, deadline);
}

ConnectResult Connection::connect(grpc::Channel& channel, std::chrono::steady_clock::time_point deadline) {
  grpc_connectivity_state state = channel.GetState(true);
  // An earlier failure may be out of date, because the server may have come back during the channel's
  // backoff. So reconnect now. Only a successful reconnect changes the state: gRPC stays in TRANSIENT_FAILURE
  // both during the attempt and after a failed one. A failed attempt would thus not end the wait below, so
  // wait only briefly. The channel keeps reconnecting in the background, so a later call can find it ready.
  if (state == GRPC_CHANNEL_TRANSIENT_FAILURE) {
    grpc::experimental::ChannelResetConnectionBackoff(&channel);
    const auto until = std::min<std::chrono::steady_clock::time_point>(
        deadline, std::chrono::steady_clock::now() + kReconnectWait);
    if (!channel.WaitForStateChange(state, to_grpc_deadline(until))) {
      return ConnectResult::refused;
    }
    state = channel.GetState(true);
  }
  while (state != GRPC_CHANNEL_READY) {
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN) {
      return ConnectResult::refused;
    }
    if (!channel.WaitForStateChange(state, to_grpc_deadline(deadline))) {
      return ConnectResult::timed_out;
    }
    state = channel.GetState(true);
  }
  return ConnectResult::connected;
}

}  // namespace parley::client
