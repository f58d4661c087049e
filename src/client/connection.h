// Connection holds the gRPC channel and stubs for one server. It replaces the channel when the channel is
// disconnected and the server's host name resolves to different addresses. Calls in progress keep the channel
// on which they started. Thread-safe. Internal to src/client and src/load.
#pragma once

#include <grpc/support/time.h>
#include <grpcpp/channel.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/net/address.h"
#include "base/net/host_resolver.h"
#include "parley/v1/api.grpc.pb.h"
#include "tls/types.h"

namespace parley::client {

struct Keepalive {
  std::chrono::milliseconds interval{2'000};  // A ping is sent after this much silence from the server.
  std::chrono::milliseconds timeout{1'500};   // The connection is closed if a ping's reply takes longer.
};

enum class ConnectResult : std::uint8_t {
  connected,
  refused,    // Connecting failed, for example because nothing listens there or the TLS handshake failed.
  timed_out,  // Neither success nor failure before the deadline.
};

// Converts to a deadline on gRPC's monotonic clock. gRPC also accepts wall-clock deadlines, but the wall
// clock may jump during a call.
[[nodiscard]] gpr_timespec to_grpc_deadline(std::chrono::steady_clock::time_point deadline);

class Connection {
 public:
  // `resolver` must outlive the connection.
  Connection(base::Address address, Keepalive keepalive, base::HostResolver& resolver,
             std::optional<tls::Trust> tls = {});

  // Waits until the channel is ready. If this fails, the caller can be sure that no request was sent.
  [[nodiscard]] ConnectResult connect(std::chrono::steady_clock::time_point deadline) const;

  [[nodiscard]] const std::string& name() const { return name_; }
  // These return the channel or a stub for starting a call. They do not wait for a connection.
  [[nodiscard]] std::shared_ptr<grpc::Channel> channel() const { return transport()->channel; }
  [[nodiscard]] std::shared_ptr<v1::MessageService::Stub> messages() const {
    return stub(&Transport::messages);
  }
  [[nodiscard]] std::shared_ptr<v1::ClusterService::Stub> cluster() const {
    return stub(&Transport::cluster);
  }

 private:
  struct Transport {
    std::string target;
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<v1::MessageService::Stub> messages;
    std::unique_ptr<v1::ClusterService::Stub> cluster;
  };
  using TransportPtr = std::shared_ptr<const Transport>;

  // Returns a pointer to one of the stubs. The pointer keeps the whole Transport alive.
  template <class Stub>
  [[nodiscard]] std::shared_ptr<Stub> stub(std::unique_ptr<Stub> Transport::* which) const {
    const TransportPtr current = transport();
    return {current, ((*current).*which).get()};
  }
  [[nodiscard]] static ConnectResult connect(grpc::Channel& channel,
                                             std::chrono::steady_clock::time_point deadline);
  // Returns the current transport if it is connected, and otherwise a transport to the addresses that the
  // host name last resolved to. If no addresses are known, returns the current transport, or creates one for
  // the unresolved name. Does not block.
  [[nodiscard]] TransportPtr transport() const;
  [[nodiscard]] TransportPtr current_transport() const;
  // Returns a transport to `target`. If the current transport has a different target, a new transport
  // replaces it.
  [[nodiscard]] TransportPtr transport_to(const std::string& target) const;

  const base::Address address_;
  const std::string name_;
  const Keepalive keepalive_;
  base::HostResolver& resolver_;
  const std::optional<tls::Trust> tls_;
  mutable std::mutex mutex_;
  mutable TransportPtr transport_;  // Guarded by mutex_.
};

}  // namespace parley::client
