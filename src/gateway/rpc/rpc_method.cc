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

const Message* prototype(std::string_view method, std::string_view suffix) {
  const std::string name = fmt::format("parley.v1.{}{}", method, suffix);
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(name);
  base::ensure(type != nullptr, "every method has a request and a response of its name");
  return google::protobuf::MessageFactory::generated_factory()->GetPrototype(type);
}

Callee of_health(std::string_view name, service::MethodKind kind) {
  Callee callee;
  callee.service = kHealthService;
  callee.name = name;
  callee.kind = kind;
  callee.request = &grpc::health::v1::HealthCheckRequest::default_instance();
  callee.response = &grpc::health::v1::HealthCheckResponse::default_instance();
  return callee;
}

struct TextHash {
  using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard library's name
  std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
};
using Callees = std::unordered_map<std::string, Callee, TextHash, std::equal_to<>>;

Callees all_callees() {
  Callees all;
  const auto add = [&all](const Callee& callee) {
    all.emplace(fmt::format("/{}/{}", callee.service, callee.name), callee);
  };
  for (const service::MethodInfo& info : service::methods()) {
    add({.service = info.service,
         .name = info.name,
         .kind = info.kind,
         .is_write = info.is_write,
         .knows_operator = info.is_order || info.stays_here || info.is_of_access,
         .is_audited = info.is_of_access && info.is_write,
         .id = *service::find_method(info.service, info.name),
         .request = prototype(info.name, "Request"),
         .response = prototype(info.name, "Response")});
  }
  add(of_health("Check", service::MethodKind::unary));
  add(of_health("Watch", service::MethodKind::server_stream));
  return all;
}

}  // namespace

const Callee* find_callee(std::string_view path) {
  static const Callees all = all_callees();
  const auto found = all.find(path);
  return found == all.end() ? nullptr : &found->second;
}

}  // namespace parley::gateway
