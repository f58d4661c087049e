// Callee: what a path means to whoever calls it: a method of the API, or of gRPC's health protocol. Private
// to gateway. Owned by: nobody, constants. Any thread.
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

struct Callee {
  std::string_view service;
  std::string_view name;
  service::MethodKind kind = service::MethodKind::unary;
  bool is_write = false;
  bool knows_operator = false;  // who comes over the admin socket needs no token
  bool is_audited = false;
  service::MethodId id;                                // of the API; none: of health
  const google::protobuf::Message* request = nullptr;  // prototypes
  const google::protobuf::Message* response = nullptr;
};

// "/parley.v1.MessageService/SendMessage". None: there is no such method.
[[nodiscard]] const Callee* find_callee(std::string_view path);

}  // namespace parley::gateway
