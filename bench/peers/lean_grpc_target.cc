#include "peers/lean_grpc_target.h"

#include <google/protobuf/message_lite.h>
#include <poll.h>

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "peers/grpc_connection.h"

namespace parley::bench {
namespace {

class LeanGrpcTarget final : public Target {
 public:
  LeanGrpcTarget(const TargetOptions& options, std::unique_ptr<Workload> workload)
      : workload_(std::move(workload)), calls_(options.clients) {
    for (std::size_t client = 0; client < calls_.size(); ++client) {
      calls_[client].client = client;
      calls_[client].authorization = workload_->authorization(client);
    }
    for (std::size_t i = 0; i < options.servers.size() * kConnectionsPerServer; ++i) {
      connections_.emplace_back(options.servers[i % options.servers.size()], workload_->method(),
                                [this](const GrpcCall& call) { on_call_ended(call); });
    }
  }

  void start_operation(std::size_t client) override {
    workload_->next_request(client).SerializeToString(&encoded_request_);
    connections_[client % connections_.size()].start_call(calls_[client], encoded_request_);
  }

  // Returns one result at a time, and uses the sockets only when no result is queued. The caller starts a new
  // gRPC call for each result. Those gRPC calls accumulate until the queue is empty, and are then sent with
  // one write on each connection.
  [[nodiscard]] std::optional<OperationResult> wait_for_result(
      std::chrono::steady_clock::time_point until) override {
    while (true) {
      const auto remaining = until - std::chrono::steady_clock::now();
      if (remaining <= remaining.zero()) {
        return std::nullopt;
      }
      if (!results_.empty()) {
        OperationResult result = std::move(results_.front());
        results_.pop_front();
        return result;
      }
      send_and_receive(std::chrono::ceil<std::chrono::milliseconds>(remaining));
    }
  }

 private:
  void send_and_receive(std::chrono::milliseconds timeout) {
    sockets_.clear();
    for (GrpcConnection& connection : connections_) {
      connection.send();
      sockets_.push_back(connection.poll_request());
    }
    // If a connection failed in send() above, its gRPC calls have ended, and their errors are now queued in
    // `results_`. Do not block in poll() in that case.
    const int timeout_ms = results_.empty() ? static_cast<int>(timeout.count()) : 0;
    if (::poll(sockets_.data(), sockets_.size(), timeout_ms) <= 0) {
      return;
    }
    for (std::size_t i = 0; i < sockets_.size(); ++i) {
      if ((sockets_[i].revents & ~POLLOUT) != 0) {
        connections_[i].receive();
      }
    }
  }

  void on_call_ended(const GrpcCall& call) {
    const auto response = call.response();
    results_.push_back(
        {.client = call.client, .error = response ? workload_->check_response(*response) : response.error()});
  }

  std::unique_ptr<Workload> workload_;
  std::vector<GrpcCall> calls_;  // Indexed by client.
  std::deque<GrpcConnection> connections_;
  std::deque<OperationResult> results_;
  std::string encoded_request_;
  std::vector<pollfd> sockets_;
};

}  // namespace

TargetOrError make_lean_grpc_target(const TargetOptions& options, std::unique_ptr<Workload> workload) {
  return std::make_unique<LeanGrpcTarget>(options, std::move(workload));
}

}  // namespace parley::bench
