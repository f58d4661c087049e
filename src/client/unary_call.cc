#include "client/unary_call.h"

#include <google/protobuf/descriptor.h>
#include <grpcpp/impl/codegen/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/impl/rpc_method.h>

#include "base/ensure.h"

namespace parley::client {
namespace {

// Returns the gRPC path of the method with these request and response types. The method's name is derived
// from the request type: for example, SendMessageRequest belongs to SendMessage.
std::string method_path(const google::protobuf::Descriptor& request,
                        const google::protobuf::Descriptor& response) {
  const std::string name = request.name().substr(0, request.name().rfind("Request"));
  for (int index = 0; index < request.file()->service_count(); ++index) {
    const auto* const method = request.file()->service(index)->FindMethodByName(name);
    if (method != nullptr && method->output_type() == &response) {
      return "/" + method->service()->full_name() + "/" + name;
    }
  }
  base::stop_process("the request and response types must belong to the same method");
}

}  // namespace

grpc::Status call_unary(const std::shared_ptr<grpc::Channel>& channel, grpc::ClientContext& context,
                        const google::protobuf::Message& request, google::protobuf::Message& response) {
  const std::string path = method_path(*request.GetDescriptor(), *response.GetDescriptor());
  // Generated stubs call this internal function in the same way.
  return grpc::internal::BlockingUnaryCall(
      channel.get(), {path.c_str(), grpc::internal::RpcMethod::NORMAL_RPC}, &context, request, &response);
}

}  // namespace parley::client
