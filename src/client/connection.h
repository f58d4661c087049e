// Connection (private to clients and loads): one server's channel and stubs, made anew when the server's name
// has come to mean another place. Calls keep the channel that they were begun on. Owned by: a client. Any
// thread.
#pragma once

#include <grpc/support/time.h>
#include <grpcpp/channel.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/host_finder.h"
#include "parley/v1/api.grpc.pb.h"
#include "tls/types.h"

namespace parley::client {

struct Keepalive {
  std::chrono::milliseconds interval{2'000};  // a ping after this long without a word from the server
  std::chrono::milliseconds timeout{1'500};   // and the connection is dead after this long without an answer
};

enum class Connected : std::uint8_t {
  yes,
  refused,  // nobody listens there, or there is no way to it
  no,       // nothing was heard in time
};

// For gRPC, which would take the wall clock's time as well: that one may jump while somebody waits.
[[nodiscard]] gpr_timespec to_grpc_deadline(std::chrono::steady_clock::time_point deadline);

class Connection {
 public:
  // `hosts` outlives it.
  Connection(base::Address address, Keepalive keepalive, base::HostFinder& hosts,
             std::optional<tls::Trust> tls = {});

  // Waits until the channel is ready. Otherwise nothing that was to be sent was sent.
  [[nodiscard]] Connected connect(std::chrono::steady_clock::time_point deadline) const;

  [[nodiscard]] const std::string& name() const { return name_; }
  // To begin a call with. Nothing is waited for.
  [[nodiscard]] std::shared_ptr<grpc::Channel> channel() const { return line()->channel; }
  [[nodiscard]] std::shared_ptr<v1::MessageService::Stub> messages() const { return stub(&Line::messages); }
  [[nodiscard]] std::shared_ptr<v1::ClusterService::Stub> cluster() const { return stub(&Line::cluster); }

 private:
  struct Line {
    std::string target;
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<v1::MessageService::Stub> messages;
    std::unique_ptr<v1::ClusterService::Stub> cluster;
  };
  using LinePtr = std::shared_ptr<const Line>;

  template <class Stub>
  [[nodiscard]] std::shared_ptr<Stub> stub(std::unique_ptr<Stub> Line::* which) const {
    const LinePtr now = line();
    return {now, ((*now).*which).get()};
  }
  [[nodiscard]] static Connected connect(grpc::Channel& channel,
                                         std::chrono::steady_clock::time_point deadline);
  // The one in use if it is connected; else one to where the server was found last.
  [[nodiscard]] LinePtr line() const;
  [[nodiscard]] LinePtr in_use() const;
  [[nodiscard]] LinePtr line_to(const std::string& target) const;

  const base::Address address_;
  const std::string name_;
  const Keepalive keepalive_;
  base::HostFinder& hosts_;
  const std::optional<tls::Trust> tls_;
  mutable std::mutex mutex_;
  mutable LinePtr line_;  // guarded by mutex_
};

}  // namespace parley::client
