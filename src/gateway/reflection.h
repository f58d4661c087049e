// Reflection: gRPC's reflection protocol, so that grpcurl and its like can list and call what is served.
// Private to gateway. Owned by: the gateway; outlives its connections. The gateway's thread alone.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/exchange.h"
#include "service/outbox.h"

namespace parley::gateway {

class Reflection {
 public:
  explicit Reflection(std::size_t max_streams) : max_streams_(max_streams) {}

  // One stream of questions, whose answers go to `out`.
  [[nodiscard]] std::shared_ptr<Listener> listen(std::shared_ptr<service::Outbox> out);

  // The answer to one encoded ServerReflectionRequest; nothing: it does not parse.
  [[nodiscard]] std::optional<std::string> answer(std::string_view request);

 private:
  class Talk;
  const std::size_t max_streams_;
  std::size_t streams_ = 0;
  // Serialized descriptors by file name. Serializing one takes far longer than sending a request for it.
  std::map<std::string, std::string> descriptors_;
};

}  // namespace parley::gateway
