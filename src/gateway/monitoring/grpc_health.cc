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
  return base::refused(base::NodeProblem::shutting_down, "This node is shutting down.");
}

std::string encode_serving_status(HealthCheckResponse::ServingStatus status) {
  HealthCheckResponse response;
  response.set_status(status);
  return response.SerializeAsString();
}

}  // namespace

// The handle of one Watch call. It is destroyed when the call ends, and then unregisters the watcher.
class GrpcHealth::Watch : public service::StreamHandle {
 public:
  explicit Watch(GrpcHealth& health) : health_(health) {}
  ~Watch() override { health_.watchers_.erase(this); }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

 private:
  GrpcHealth& health_;
};

std::string GrpcHealth::current_response() const {
  return encode_serving_status(is_ready_ && is_ready_() ? HealthCheckResponse::SERVING
                                                        : HealthCheckResponse::NOT_SERVING);
}

void GrpcHealth::begin_serving(std::function<bool()> is_ready) {
  if (!is_shut_down_) {
    is_ready_ = std::move(is_ready);
  }
  notify_watchers();
}

void GrpcHealth::notify_watchers() {
  if (is_shut_down_ || watchers_.empty()) {
    return;
  }
  const std::string current = current_response();
  for (auto& [watch, watcher] : watchers_) {
    if (watcher.is_known && std::exchange(watcher.last_sent, current) != current &&
        !watcher.stream->send(current)) {
      watcher.stream->finish(base::refused(base::Code::resource_exhausted, "WATCHER_TOO_SLOW",
                                           "The client did not read health changes fast enough."));
    }
  }
}

void GrpcHealth::shut_down() {
  is_ready_ = nullptr;
  notify_watchers();
  is_shut_down_ = true;
  for (const auto& [watch, watcher] : watchers_) {
    watcher.stream->finish(shutting_down());
  }
}

base::Result<bool> GrpcHealth::names_known_service(std::string_view request) {
  HealthCheckRequest parsed;
  if (!parsed.ParseFromArray(request.data(), static_cast<int>(request.size()))) {
    return std::unexpected(malformed_request("The request cannot be parsed."));
  }
  // An empty name refers to the server as a whole.
  const std::string_view name = parsed.service();
  return name.empty() || name == kHealthService ||
         std::ranges::find(service::methods(), name, &service::MethodInfo::service) !=
             service::methods().end();
}

base::Result<std::string> GrpcHealth::check(const base::Result<bool>& is_known) const {
  if (!is_known) {
    return std::unexpected(is_known.error());
  }
  if (!*is_known) {
    return std::unexpected(base::refused(base::Code::not_found, "UNKNOWN_SERVICE",
                                         "This server has no service with that name."));
  }
  return current_response();
}

std::unique_ptr<service::StreamHandle> GrpcHealth::watch(const base::Result<bool>& is_known,
                                                         std::shared_ptr<service::ReplyStream> stream) {
  auto watch = std::make_unique<Watch>(*this);
  if (!is_known) {
    stream->finish(is_known.error());
    return watch;
  }
  if (watchers_.size() >= max_watches_) {
    stream->finish(too_many_streams("health watches"));
    return watch;
  }
  const bool known = *is_known;
  // The first message always fits into the empty queue, so send() fails only if the stream has ended.
  std::string first =
      known ? current_response() : encode_serving_status(HealthCheckResponse::SERVICE_UNKNOWN);
  if (!stream->send(first) || is_shut_down_) {
    stream->finish(shutting_down());
  } else {
    watchers_.emplace(watch.get(), Watcher{std::move(stream), known, std::move(first)});
  }
  return watch;
}

}  // namespace parley::gateway
