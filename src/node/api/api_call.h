// ApiCall is a unary API call with its request encoded as protobuf. A node forwards such a call to the leader
// if the node's own state is unusable (rule 16), or if the call is an admin operation. This file also defines
// the size limits of such calls and of their responses.
#pragma once

#include <cstddef>
#include <string>

#include "base/limits.h"
#include "base/payload.h"
#include "chat/model/access_types.h"

namespace parley::node {

struct ApiCall {
  std::string method;     // For example "parley.v1.MessageService/ListMessages".
  base::Payload request;  // The encoded request. For a write, it includes the request id.
  std::string authorization;
  std::string address;  // This field and the next two are copied from service::CallContext.
  std::string user_agent;
  bool is_operator = false;
  bool operator==(const ApiCall&) const = default;
};

inline constexpr std::size_t kMaxMethodBytes = 256;
inline constexpr std::size_t kMaxAuthorizationBytes = 16UL * 1024;
inline constexpr std::size_t kMaxUserAgentBytes = 256;
// The size limit of a response, which is also the most that gRPC clients accept by default. The largest real
// response is well below it: a page of 1 MiB plus one row.
inline constexpr std::size_t kMaxResponseBytes = 4UL * 1024 * 1024;

// A forwarded call, its response or a blob message counts as bulk traffic if it exceeds this size. A busy
// link may reject bulk traffic. A rejected response is replaced by an overload error. That is safe, because
// only responses to reads get this large, so the error never hides a completed write.
inline constexpr std::size_t kBulkMessageBytes = 64UL * 1024;

// Returns false if the call is too large to be forwarded to another node.
[[nodiscard]] inline bool is_within_limits(const ApiCall& call) {
  return call.method.size() <= kMaxMethodBytes && call.request.size_bytes() <= base::kMaxRequestBytes &&
         call.authorization.size() <= kMaxAuthorizationBytes &&
         call.address.size() <= chat::Origin::kMaxBytes && call.user_agent.size() <= kMaxUserAgentBytes;
}

}  // namespace parley::node
