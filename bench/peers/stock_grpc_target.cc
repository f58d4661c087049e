#include "peers/stock_grpc_target.h"

#include <fmt/format.h>
#include <google/protobuf/message_lite.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace parley::bench {
namespace {

class StockGrpcTarget final : public Target {
 public:
  StockGrpcTarget(const TargetOptions& options, std::unique_ptr<Workload> workload)
      : workload_(std::move(workload)), method_(workload_->method()), calls_(options.clients) {
    for (std::size_t i = 0; i < options.servers.size() * kConnectionsPerServer; ++i) {
      grpc::ChannelArguments arguments;
      // Without this, gRPC would let channels with the same target share one connection.
      arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
      stubs_.emplace_back(grpc::CreateCustomChannel(options.servers[i % options.servers.size()],
                                                    grpc::InsecureChannelCredentials(), arguments));
    }
    for (std::size_t client = 0; client < calls_.size(); ++client) {
      calls_[client].client = client;
      calls_[client].authorization = workload_->authorization(client);
    }
  }

  ~StockGrpcTarget() override {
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

  void start_operation(std::size_t client) override {
    Call& call = calls_[client];
    // Destroy the old reader first, because it is stored in memory that the old context owns.
    call.reader.reset();
    call.context = std::make_unique<grpc::ClientContext>();
    call.context->set_deadline(std::chrono::system_clock::now() + kCallTimeout);
    call.context->set_wait_for_ready(true);
    if (!call.authorization.empty()) {
      call.context->AddMetadata("authorization", call.authorization);
    }
    const grpc::Slice request(workload_->next_request(client).SerializeAsString());
    call.response.Clear();
    call.reader = stubs_[client % stubs_.size()].PrepareUnaryCall(call.context.get(), method_,
                                                                  grpc::ByteBuffer(&request, 1), &queue_);
    call.reader->StartCall();
    call.reader->Finish(&call.response, &call.status, &call);
  }

  [[nodiscard]] std::optional<OperationResult> wait_for_result(
      std::chrono::steady_clock::time_point until) override {
    void* tag = nullptr;
    bool ok = false;
    const auto remaining = until - std::chrono::steady_clock::now();
    if (remaining <= remaining.zero() ||
        queue_.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + remaining) !=
            grpc::CompletionQueue::GOT_EVENT) {
      return std::nullopt;
    }
    const Call& call = *static_cast<const Call*>(tag);
    return OperationResult{.client = call.client, .error = error_of(call)};
  }

 private:
  struct Call {
    std::size_t client = 0;
    std::string authorization;
    grpc::ByteBuffer response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientContext> context;
    std::unique_ptr<grpc::GenericClientAsyncResponseReader> reader;
  };

  [[nodiscard]] std::string error_of(const Call& call) {
    grpc::Slice response;
    const grpc::Status status = call.status.ok() ? call.response.DumpToSingleSlice(&response) : call.status;
    if (!status.ok()) {
      return fmt::format("{} {}", static_cast<int>(status.error_code()), status.error_message());
    }
    return workload_->check_response({reinterpret_cast<const char*>(response.begin()), response.size()});
  }

  std::unique_ptr<Workload> workload_;
  std::string method_;
  std::vector<grpc::GenericStub> stubs_;  // One for each connection.
  grpc::CompletionQueue queue_;
  std::vector<Call> calls_;  // Indexed by client.
};

}  // namespace

TargetOrError make_stock_grpc_target(const TargetOptions& options, std::unique_ptr<Workload> workload) {
  return std::make_unique<StockGrpcTarget>(options, std::move(workload));
}

}  // namespace parley::bench
