// GrpcTarget is the base class of the targets that use gRPC. It makes unary calls over one completion queue,
// in the same way for every product. A derived class only builds the request and picks the method. Not
// thread-safe.
#pragma once

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "peers/target.h"

namespace parley::bench {

constexpr std::chrono::seconds kCallTimeout{10};

// Returns a channel for each client. The clients of a server are spread evenly over its connections.
[[nodiscard]] std::vector<std::shared_ptr<grpc::Channel>> make_client_channels(const TargetOptions& options);

[[nodiscard]] std::string describe(const grpc::Status& status);

template <typename Request, typename Response>
class GrpcTarget : public Target {
 public:
  using Reader = std::unique_ptr<grpc::ClientAsyncResponseReader<Response>>;

  explicit GrpcTarget(std::size_t clients) : calls_(clients) {
    for (std::size_t client = 0; client < clients; ++client) {
      calls_[client].client = client;
    }
  }

  ~GrpcTarget() override {
    for (Call& call : calls_) {
      if (call.context) {
        call.context->TryCancel();
      }
    }
    queue_.Shutdown();
    void* tag = nullptr;
    bool ok = false;
    while (queue_.Next(&tag, &ok)) {
    }
  }

  void start_operation(std::size_t client) final {
    Call& call = calls_[client];
    // Destroy the old reader first, because it is stored in memory that the old context owns.
    call.reader.reset();
    call.context = std::make_unique<grpc::ClientContext>();
    call.context->set_deadline(std::chrono::system_clock::now() + kCallTimeout);
    call.context->set_wait_for_ready(true);
    call.response.Clear();
    call.reader = start_call(client, *call.context, call.request, queue_);
    call.reader->Finish(&call.response, &call.status, &call);
  }

  [[nodiscard]] std::optional<OperationResult> wait_for_result(
      std::chrono::steady_clock::time_point until) final {
    void* tag = nullptr;
    bool ok = false;
    const auto remaining = until - std::chrono::steady_clock::now();
    if (remaining <= remaining.zero() ||
        queue_.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + remaining) !=
            grpc::CompletionQueue::GOT_EVENT) {
      return std::nullopt;
    }
    const Call& call = *static_cast<const Call*>(tag);
    return OperationResult{.client = call.client,
                           .error = call.status.ok() ? embedded_error(call.response) : describe(call.status)};
  }

 protected:
  // Fills in `request`, which still holds this client's previous request, and starts the call.
  [[nodiscard]] virtual Reader start_call(std::size_t client, grpc::ClientContext& context, Request& request,
                                          grpc::CompletionQueue& queue) = 0;
  // Returns an error that is reported inside a successful response, or an empty string if there is none.
  [[nodiscard]] virtual std::string embedded_error(const Response& /*response*/) const { return ""; }

 private:
  struct Call {
    std::size_t client = 0;
    Request request;
    Response response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientContext> context;
    Reader reader;
  };

  grpc::CompletionQueue queue_;
  std::vector<Call> calls_;  // Indexed by client.
};

}  // namespace parley::bench
