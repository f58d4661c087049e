// Client::Impl (private): the loop of attempts that every call runs through, and what Watch shares with it.
// Owned by: a Client. Any thread.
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

#include "client/attempt.h"
#include "client/attempts.h"
#include "client/client.h"
#include "client/connection.h"
#include "client/write_progress.h"

namespace parley::client {

class Client::Impl {
 public:
  using Message = google::protobuf::Message;

  explicit Impl(ClientOptions options);

  BareOutcome write(Message& request, Message& response, const CallOptions& call);
  std::optional<base::Error> read(const Message& request, Message& response, const CallOptions& call);

  // Shared with Watch.
  [[nodiscard]] const ClientOptions& options() const { return options_; }
  [[nodiscard]] const Connection& connection(std::size_t server) const { return *connections_[server]; }
  [[nodiscard]] std::size_t pick(std::optional<std::size_t> avoid);
  void note(std::size_t server, bool well);
  void authorize(grpc::ClientContext& context) const;
  // Nothing, or the error that this is another cluster than the pinned one.
  [[nodiscard]] std::optional<base::Error> check_cluster(const std::string& cluster_id);

  void set_token(std::string token);
  [[nodiscard]] std::string token() const;
  [[nodiscard]] std::string cluster_id() const;

 private:
  [[nodiscard]] Attempts begin(const CallOptions& call) const;
  [[nodiscard]] std::optional<AttemptError> attempt(Attempts& attempts, const CallOptions& call,
                                                    const Message& request, Message& response);
  // Waits for the next attempt. False: there is none.
  [[nodiscard]] bool may_go_on(const Attempts& attempts, const CallOptions& call,
                               const base::Error& error) const;
  // The error that ends a call because nobody is there.
  [[nodiscard]] std::optional<base::Error> nobody_listens(const Attempts& attempts) const;

  const ClientOptions options_;
  RequestIds request_ids_;
  base::HostFinder hosts_;
  std::vector<std::unique_ptr<Connection>> connections_;
  mutable std::mutex mutex_;  // guards what follows
  ServerList servers_;
  std::string token_;
  std::string cluster_id_;
};

}  // namespace parley::client
