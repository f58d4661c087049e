// The handlers of GetStatus and WatchStatus. Any logged-in account and the operator may read the status.
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "service/auth/authorized_reads.h"
#include "service/auth/bearer_token.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"

namespace parley::service {
namespace {

constexpr std::uint32_t kDefaultStatusInterval_ms = 1'000;
constexpr std::uint32_t kMinStatusInterval_ms = 100;
constexpr std::uint32_t kMaxStatusInterval_ms = 60'000;

void fill_status(const Service::State& service, v1::GetStatusResponse& out) {
  convert(service.node.status(), out);
  out.set_version(service.options.version);
}

// Ends a status stream when its session ends. It subscribes like a watch, but discards all events.
class SessionGuard : public node::WatchSink {
 public:
  SessionGuard(std::weak_ptr<Stream> stream, const chat::SessionHash& session)
      : stream_(std::move(stream)), session_(session) {}
  [[nodiscard]] bool on_event(const chat::SharedEvent&) override { return true; }
  [[nodiscard]] bool on_heartbeat(base::Position, const node::AsOf&, bool) override {
    if (const auto stream = stream_.lock()) {
      stream->service().session_renewer->record_use(session_);
    }
    return true;
  }
  [[nodiscard]] bool on_resync(base::Position) override { return true; }
  void on_end(const base::Error& end_status) override {
    if (const auto stream = stream_.lock()) {
      stream->finish(end_status);
    }
  }

 private:
  std::weak_ptr<Stream> stream_;
  const chat::SessionHash session_;
};

bool send_status(Stream& stream) {
  v1::WatchStatusResponse response;
  fill_status(stream.service(), *response.mutable_status());
  return stream.send(response.SerializeAsString());
}

void start_status_updates(const std::shared_ptr<Stream>& stream, std::uint32_t interval_ms) {
  if (!send_status(*stream)) {
    return;
  }
  stream->service().status_ticker.add(std::chrono::milliseconds(interval_ms), [weak = std::weak_ptr(stream)] {
    const auto open_stream = weak.lock();
    return open_stream && send_status(*open_stream);
  });
}

}  // namespace

void get_status(const CallPtr<v1::GetStatusRequest, v1::GetStatusResponse>& call) {
  if (call->is_operator()) {
    fill_status(call->service(), call->response());
    call->succeed();
    return;
  }
  read_as_session(call, true, [call](chat::Reader&, const chat::SessionInfo&, const node::AsOf&) {
    fill_status(call->service(), call->response());
    call->succeed();
  });
}

void watch_status(const std::shared_ptr<Stream>& stream, const v1::WatchStatusRequest& request) {
  const std::uint32_t interval_ms =
      request.interval_ms() == 0 ? kDefaultStatusInterval_ms : request.interval_ms();
  if (interval_ms < kMinStatusInterval_ms || interval_ms > kMaxStatusInterval_ms) {
    const std::string limit = std::to_string(kMinStatusInterval_ms) + " to " +
                              std::to_string(kMaxStatusInterval_ms) + " ms, 0 for " +
                              std::to_string(kDefaultStatusInterval_ms);
    auto error = base::refused(base::Code::invalid_argument, "INVALID_INTERVAL",
                               "interval_ms must be " + limit + ", not " + std::to_string(interval_ms));
    error.field = "interval_ms";
    error.limit = limit;
    stream->finish(error);
    return;
  }
  if (stream->is_operator()) {
    start_status_updates(stream, interval_ms);
    return;
  }
  const auto session = session_from_token(stream->service().node, stream->take_authorization());
  if (!session) {
    stream->finish(session.error());
    return;
  }
  read_with_session(
      stream->service(), *session, stream->deadline(), true,
      [stream, interval_ms, session = *session](chat::Reader&, const chat::SessionInfo& caller,
                                                const node::AsOf&) {
        stream->hold_subscription(
            stream->service().node.watch({.account = caller.account, .session = session},
                                         std::make_shared<SessionGuard>(stream, session)));
        start_status_updates(stream, interval_ms);
      },
      [stream](const base::Error& error) { stream->finish(error); });
}

}  // namespace parley::service
