// Client::Impl holds the retry loop that every call runs through, and the connections, server list and token
// that a Client shares with its Watch objects. Thread-safe. Internal to src/client.
#pragma once

#include <grpcpp/client_context.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/attempt_error.h"
#include "client/client.h"
#include "client/connection.h"
#include "client/failover_state.h"
#include "client/write_outcome_tracker.h"

namespace parley::client {

class Client::Impl {
 public:
  using Message = google::protobuf::Message;

  explicit Impl(ClientOptions options);

  UntypedOutcome write(Message& request, Message& response, const CallOptions& call);
  std::optional<base::Error> read(const Message& request, Message& response, const CallOptions& call);

  // The next five methods are public because the class Watch calls them too.
  [[nodiscard]] const ClientOptions& options() const { return options_; }
  [[nodiscard]] const Connection& connection(std::size_t server) const { return *connections_[server]; }
  [[nodiscard]] std::size_t pick_server(std::optional<std::size_t> avoid);
  void record_health(std::size_t server, bool is_healthy);
  void authorize(grpc::ClientContext& context) const;
  // Remembers the first non-empty `cluster_id` that it receives. Returns an error if a later `cluster_id` is
  // not empty and differs from the remembered id.
  [[nodiscard]] std::optional<base::Error> check_cluster(const std::string& cluster_id);

  void set_token(std::string token);
  [[nodiscard]] std::string token() const;
  [[nodiscard]] std::string cluster_id() const;

 private:
  [[nodiscard]] FailoverState new_failover_state(const CallOptions& call) const;
  // Picks a server and sends the request once. Returns nullopt on success.
  [[nodiscard]] std::optional<AttemptError> run_attempt(FailoverState& failover, const CallOptions& call,
                                                        const Message& request, Message& response);
  // Calls `call.on_retry` and sleeps until the next attempt is due. Returns false if the call was cancelled
  // or has no time left.
  [[nodiscard]] bool wait_for_retry(const FailoverState& failover, const CallOptions& call,
                                    const base::Error& error) const;
  // Returns an error that lists the servers, if none has been usable for `unreachable_timeout`. A server is
  // unusable if it refuses connections or is foreign (not a client port of this cluster). If all servers are
  // foreign, returns nullopt, because FailoverState::record_failure() reports that case.
  [[nodiscard]] std::optional<base::Error> unreachable_error(const FailoverState& failover) const;

  const ClientOptions options_;
  RequestIdGenerator request_ids_;
  base::HostResolver resolver_;
  std::vector<std::unique_ptr<Connection>> connections_;
  mutable std::mutex mutex_;  // Guards the fields below.
  ServerPicker servers_;
  std::string token_;
  std::string cluster_id_;
};

}  // namespace parley::client
