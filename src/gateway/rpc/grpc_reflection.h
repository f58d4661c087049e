// GrpcReflection implements gRPC server reflection, with which tools such as grpcurl list and call the API's
// methods. It must outlive the connections that carry its streams. Used only on the network thread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "service/outbox.h"

namespace parley::gateway {

class GrpcReflection {
 public:
  explicit GrpcReflection(std::size_t max_streams) : max_streams_(max_streams) {}

  // Returns the receiver for one stream of reflection requests. The responses are sent to `out`.
  [[nodiscard]] std::shared_ptr<MessageReceiver> open_stream(std::shared_ptr<service::Outbox> out);

  // Returns the encoded response to an encoded ServerReflectionRequest, or nullopt if the request is
  // malformed.
  [[nodiscard]] std::optional<std::string> respond(std::string_view request);

 private:
  class Session;
  const std::size_t max_streams_;
  std::size_t streams_ = 0;
  // Caches the serialized descriptors by file name. A descriptor is cheap for a client to request, but
  // expensive for the node to serialize. Without the cache, a client could keep the node busy with little
  // effort.
  std::map<std::string, std::string> descriptors_;
};

}  // namespace parley::gateway
