#include "gateway/rpc/rpc_method.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <functional>
#include <unordered_map>

#include "base/ensure.h"
#include "parley/internal/v1/grpc_health.pb.h"

namespace parley::gateway {
namespace {

using google::protobuf::Message;

const Message* find_prototype(std::string_view method, std::string_view suffix) {
  const std::string name = fmt::format("parley.v1.{}{}", method, suffix);
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(name);
  base::ensure(type != nullptr, "every method must have request and response types that are named after it");
  return google::protobuf::MessageFactory::generated_factory()->GetPrototype(type);
}

RpcMethod health_method(std::string_view name, service::MethodKind kind) {
  RpcMethod rpc_method;
  rpc_method.service = kHealthService;
  rpc_method.name = name;
  rpc_method.kind = kind;
  rpc_method.request = &grpc::health::v1::HealthCheckRequest::default_instance();
  rpc_method.response = &grpc::health::v1::HealthCheckResponse::default_instance();
  return rpc_method;
}

struct StringViewHash {
  using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard library's name
  std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
};
using RpcMethodMap = std::unordered_map<std::string, RpcMethod, StringViewHash, std::equal_to<>>;

RpcMethodMap build_rpc_method_map() {
  RpcMethodMap all;
  const auto add = [&all](const RpcMethod& rpc_method) {
    all.emplace(fmt::format("/{}/{}", rpc_method.service, rpc_method.name), rpc_method);
  };
  for (const service::MethodInfo& info : service::methods()) {
    add({.service = info.service,
         .name = info.name,
         .kind = info.kind,
         .is_write = info.is_write,
         .accepts_operator = info.is_admin_operation || info.is_node_local || info.is_account_related,
         .is_audited = info.is_account_related && info.is_write,
         .id = *service::find_method(info.service, info.name),
         .request = find_prototype(info.name, "Request"),
         .response = find_prototype(info.name, "Response")});
  }
  add(health_method("Check", service::MethodKind::unary));
  add(health_method("Watch", service::MethodKind::server_stream));
  return all;
}

}  // namespace

const RpcMethod* find_rpc_method(std::string_view path) {
  static const RpcMethodMap all = build_rpc_method_map();
  const auto found = all.find(path);
  return found == all.end() ? nullptr : &found->second;
}

}  // namespace parley::gateway
