// The table that maps a request path to an RPC method. It contains the methods of Parley's API and those of
// the gRPC health protocol. The table is constant, so any thread may use it.
#pragma once

#include <string>
#include <string_view>

#include "service/method.h"

namespace google::protobuf {
class Message;
}

namespace parley::gateway {

inline constexpr std::string_view kHealthService = "grpc.health.v1.Health";
inline constexpr std::string_view kReflectionService = "grpc.reflection.v1alpha.ServerReflection";

struct RpcMethod {
  std::string_view service;
  std::string_view name;
  service::MethodKind kind = service::MethodKind::unary;
  bool is_write = false;
  bool accepts_operator = false;  // True if the service needs to know whether the caller is the operator.
  bool is_audited = false;        // True if the service needs the caller's address and user agent.
  service::MethodId id;           // Unset for the methods of the health protocol.
  // Protobuf prototypes of the request and response messages.
  const google::protobuf::Message* request = nullptr;
  const google::protobuf::Message* response = nullptr;
};

// Looks up a path such as "/parley.v1.MessageService/SendMessage". Returns null if there is no such method.
[[nodiscard]] const RpcMethod* find_rpc_method(std::string_view path);

}  // namespace parley::gateway
