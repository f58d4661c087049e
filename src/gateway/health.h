// Health: gRPC's health protocol: whether the node is ready, as /readyz says it. Private to gateway. Owned
// by: the gateway; outlives its connections. The gateway's thread alone.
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

class Health {
 public:
  explicit Health(std::size_t max_watches) : max_watches_(max_watches) {}

  // From now on the services are served whenever `is_ready` says so. It is asked until end() has returned.
  void begin_serving(std::function<bool()> is_ready);
  // Tells watchers what has changed. To be called now and then.
  void look();
  // Nothing is served any more, and whoever watches is told so and ended.
  void end();

  // Parses a request, and returns whether the service that it names exists. Any thread may call this.
  [[nodiscard]] static base::Result<bool> names_known_service(std::string_view request);
  // `is_known` is the result of names_known_service().
  [[nodiscard]] base::Result<std::string> check(const base::Result<bool>& is_known) const;
  [[nodiscard]] std::unique_ptr<service::StreamHandle> watch(const base::Result<bool>& is_known,
                                                             std::shared_ptr<service::ReplyStream> stream);

 private:
  struct Watcher {
    std::shared_ptr<service::ReplyStream> stream;
    bool is_known = false;  // the service that it asked about
    std::string told;       // the last answer
  };
  class Watch;

  [[nodiscard]] std::string answer() const;

  const std::size_t max_watches_;
  std::function<bool()> is_ready_;  // none: nothing is served
  bool has_ended_ = false;
  std::map<const Watch*, Watcher> watchers_;
};

}  // namespace parley::gateway
