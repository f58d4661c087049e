// GrpcHealth implements the gRPC health checking protocol (grpc.health.v1). It reports the same readiness as
// /readyz. It must outlive the connections that carry streams of that protocol's Watch method. Used only on
// the network thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"
#include "service/service.h"

namespace parley::gateway {

class GrpcHealth {
 public:
  explicit GrpcHealth(std::size_t max_watches) : max_watches_(max_watches) {}

  // From now on, reports SERVING whenever `is_ready` returns true. `is_ready` may be called until shut_down()
  // returns.
  void begin_serving(std::function<bool()> is_ready);
  // Sends the current status to each watcher for which it has changed. Must be called periodically.
  void notify_watchers();
  // Reports NOT_SERVING from now on, sends that status to the watchers, and ends their streams.
  void shut_down();

  // Parses a request, and returns whether the service that it names exists. Any thread may call this.
  [[nodiscard]] static base::Result<bool> names_known_service(std::string_view request);
  // These implement the methods Check and Watch. `is_known` is the result of names_known_service().
  [[nodiscard]] base::Result<std::string> check(const base::Result<bool>& is_known) const;
  [[nodiscard]] std::unique_ptr<service::StreamHandle> watch(const base::Result<bool>& is_known,
                                                             std::shared_ptr<service::ReplyStream> stream);

 private:
  struct Watcher {
    std::shared_ptr<service::ReplyStream> stream;
    bool is_known = false;  // True if the service that the watcher asked about exists.
    std::string last_sent;  // The encoded response that was sent last.
  };
  class Watch;

  [[nodiscard]] std::string current_response() const;

  const std::size_t max_watches_;
  std::function<bool()> is_ready_;  // Empty before begin_serving() and after shut_down().
  bool is_shut_down_ = false;
  std::map<const Watch*, Watcher> watchers_;
};

}  // namespace parley::gateway
