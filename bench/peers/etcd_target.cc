#include "peers/etcd_target.h"

#include <fmt/format.h>

#include "etcd.grpc.pb.h"
#include "peers/grpc_target.h"

namespace parley::bench {
namespace {

class EtcdTarget final : public GrpcTarget<etcdserverpb::PutRequest, etcdserverpb::PutResponse> {
 public:
  explicit EtcdTarget(const TargetOptions& options)
      : GrpcTarget(options.clients), body_size_bytes_(options.body_size_bytes) {
    for (const auto& channel : make_client_channels(options)) {
      stubs_.push_back(etcdserverpb::KV::NewStub(channel));
    }
  }

 private:
  [[nodiscard]] Reader start_call(std::size_t client, grpc::ClientContext& context,
                                  etcdserverpb::PutRequest& request, grpc::CompletionQueue& queue) override {
    request.set_key(fmt::format("client-{}", client));
    request.set_value(std::string(body_size_bytes_, static_cast<char>('a' + client % 26)));
    return stubs_[client]->AsyncPut(&context, request, &queue);
  }

  std::size_t body_size_bytes_;
  std::vector<std::unique_ptr<etcdserverpb::KV::Stub>> stubs_;  // Indexed by client.
};

}  // namespace

TargetOrError make_etcd_target(const TargetOptions& options) { return std::make_unique<EtcdTarget>(options); }

}  // namespace parley::bench
