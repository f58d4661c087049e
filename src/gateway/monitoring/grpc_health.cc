#include "gateway/monitoring/grpc_health.h"

#include <algorithm>
#include <utility>

#include "gateway/http/request_errors.h"
#include "gateway/rpc/rpc_method.h"
#include "parley/internal/v1/grpc_health.pb.h"
#include "service/method.h"

namespace parley::gateway {
namespace {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

base::Error shutting_down() {
  return base::refused(base::NodeTrouble::shutting_down, "This node is shutting down.");
}

std::string encoded(HealthCheckResponse::ServingStatus status) {
  HealthCheckResponse response;
  response.set_status(status);
  return response.SerializeAsString();
}

}  // namespace

// The handle of one Watch call. It is destroyed when the call ends, and then unregisters the watcher.
class Health::Watch : public service::StreamHandle {
 public:
  explicit Watch(Health& health) : health_(health) {}
  ~Watch() override { health_.watchers_.erase(this); }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

 private:
  Health& health_;
};

std::string Health::answer() const {
  return encoded(is_ready_ && is_ready_() ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING);
}

void Health::begin_serving(std::function<bool()> is_ready) {
  if (!has_ended_) {
    is_ready_ = std::move(is_ready);
  }
  look();
}

void Health::look() {
  if (has_ended_ || watchers_.empty()) {
    return;
  }
  const std::string now = answer();
  for (auto& [watch, watcher] : watchers_) {
    if (watcher.is_known && std::exchange(watcher.told, now) != now && !watcher.stream->send(now)) {
      watcher.stream->finish(base::refused(base::Code::resource_exhausted, "WATCHER_TOO_SLOW",
                                           "This watcher reads more slowly than changes come."));
    }
  }
}

void Health::end() {
  is_ready_ = nullptr;
  look();
  has_ended_ = true;
  for (const auto& [watch, watcher] : watchers_) {
    watcher.stream->finish(shutting_down());
  }
}

base::Result<bool> Health::names_known_service(std::string_view request) {
  HealthCheckRequest parsed;
  if (!parsed.ParseFromArray(request.data(), static_cast<int>(request.size()))) {
    return std::unexpected(malformed_request("The request does not parse."));
  }
  // An empty name refers to the server as a whole.
  const std::string_view name = parsed.service();
  return name.empty() || name == kHealthService ||
         std::ranges::find(service::methods(), name, &service::MethodInfo::service) !=
             service::methods().end();
}

base::Result<std::string> Health::check(const base::Result<bool>& is_known) const {
  if (!is_known) {
    return std::unexpected(is_known.error());
  }
  if (!*is_known) {
    return std::unexpected(
        base::refused(base::Code::not_found, "UNKNOWN_SERVICE", "This server has no service of this name."));
  }
  return answer();
}

std::unique_ptr<service::StreamHandle> Health::watch(const base::Result<bool>& is_known,
                                                     std::shared_ptr<service::ReplyStream> stream) {
  auto watch = std::make_unique<Watch>(*this);
  if (!is_known) {
    stream->finish(is_known.error());
    return watch;
  }
  if (watchers_.size() >= max_watches_) {
    stream->finish(too_many_streams("watches of its health"));
    return watch;
  }
  const bool known = *is_known;
  // The first message always fits into the empty queue, so send() fails only if the stream has ended.
  std::string first = known ? answer() : encoded(HealthCheckResponse::SERVICE_UNKNOWN);
  if (!stream->send(first) || has_ended_) {
    stream->finish(shutting_down());
  } else {
    watchers_.emplace(watch.get(), Watcher{std::move(stream), known, std::move(first)});
  }
  return watch;
}

}  // namespace parley::gateway
