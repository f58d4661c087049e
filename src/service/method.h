// Describes the methods of the API: their names, whether they stream, and whether they write. The table of
// all methods is in service.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/strong_id.h"

namespace parley::service {

enum class MethodKind : std::uint8_t { unary, server_stream };

struct MethodInfo {
  std::string_view service;  // For example "parley.v1.MessageService".
  std::string_view name;     // For example "SendMessage".
  MethodKind kind = MethodKind::unary;
  // True if the method may change the state or the cluster. Such a call may have taken effect despite an
  // error, unless the error says that it was refused.
  bool is_write = false;
  // Only the node that was called can serve this method, so the call is never forwarded.
  bool is_node_local = false;
  // The method is accepted only on the admin socket, where the operator needs no token.
  bool is_admin_operation = false;
  // The method concerns accounts or is needed for administration. For such a method, the transport reports
  // whether the call came over the admin socket. If the call is a write, the transport also reports the
  // client's address and user agent.
  bool is_account_related = false;
};

// A method's index in methods(), counted from 1.
using MethodId = base::StrongId<struct MethodIdTag, std::uint32_t>;

// Returns all methods, in the order of api.proto.
[[nodiscard]] std::span<const MethodInfo> methods();
[[nodiscard]] const MethodInfo& info(MethodId method);

// Looks up a method by the name of its service and its own name. Returns nullopt if there is no such method.
[[nodiscard]] std::optional<MethodId> find_method(std::string_view service, std::string_view name);

}  // namespace parley::service
