#include "client/watch.h"

#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/support/async_stream.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <thread>
#include <utility>

#include "base/threads/interruptible_sleep.h"
#include "client/client_impl.h"
#include "client/foreign_servers.h"
#include "client/grpc_error.h"
#include "client/majority_probe.h"

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kFirstReconnectPause{50};
constexpr milliseconds kMaxReconnectPause{1'000};

// One Watch call to one node. A read fails if the node is silent for too long, or if the MajorityProbe finds
// a better server. Used only on the watch's thread, except for cancel(), which any thread may call.
class Stream {
 public:
  Stream(Client::Impl& client, std::size_t server, const v1::WatchRequest& request)
      : connection_(client.connection(server)), probe_(client, server, queue_) {
    client.authorize(context_);
    reader_ = connection_.messages()->PrepareAsyncWatch(&context_, request, &queue_);
    reader_->StartCall(this);
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  // gRPC requires the completion queue to be drained before it is destroyed.
  ~Stream() {
    context_.TryCancel();
    probe_.cancel();
    queue_.Shutdown();
    void* tag = nullptr;
    bool ok = false;
    while (queue_.Next(&tag, &ok)) {
    }
  }

  void cancel() { context_.TryCancel(); }

  // wait_started() and read() return false if the stream has ended. finish() then returns the reason.
  [[nodiscard]] bool wait_started(milliseconds limit) { return wait_for_completion(limit); }
  // Reads the next response. `response` must outlive the stream, because after a timeout gRPC's read is still
  // pending and may write to it.
  [[nodiscard]] bool read(v1::WatchResponse& response, milliseconds limit) {
    reader_->Read(&response, this);
    if (!wait_for_completion(limit)) {
      return false;
    }
    if (response.has_heartbeat()) {
      better_server_ = probe_.on_heartbeat(response.heartbeat(), steady_clock::now());
    }
    return !better_server_;
  }
  // Returns the server to move to, if the stream ended because the MajorityProbe found a better server.
  [[nodiscard]] std::optional<std::size_t> better_server() const { return better_server_; }
  [[nodiscard]] AttemptError finish() {
    if (better_server_) {
      return {.error = base::refused(base::Code::unavailable, "CUT_OFF",
                                     "the node is cut off from the majority, or far behind")};
    }
    if (timed_out_) {
      return {.error = base::refused(base::Code::unavailable, "NO_HEARTBEAT",
                                     "the node stopped sending heartbeats")};
    }
    grpc::Status status;
    reader_->Finish(&status, this);
    void* tag = nullptr;
    bool ok = false;
    // The MajorityProbe shares this queue, so its response may arrive first.
    while (queue_.Next(&tag, &ok) && tag != this) {
    }
    if (status.ok()) {
      return {.error = base::refused(base::Code::unavailable, "STREAM_ENDED", "the node ended the stream")};
    }
    return to_attempt_error(status, connection_.name());
  }

 private:
  // Waits for the stream's pending operation to complete. Meanwhile it runs the MajorityProbe, which looks
  // for a better server.
  bool wait_for_completion(milliseconds limit) {
    const auto silent_at = steady_clock::now() + limit;
    while (true) {
      void* tag = nullptr;
      bool ok = false;
      const auto next = queue_.AsyncNext(&tag, &ok, to_grpc_deadline(std::min(silent_at, probe_.due())));
      const auto now = steady_clock::now();
      if (next == grpc::CompletionQueue::GOT_EVENT && tag == &probe_) {
        better_server_ = probe_.on_response(now);
        if (better_server_) {
          return false;
        }
      } else if (next != grpc::CompletionQueue::TIMEOUT) {
        return next == grpc::CompletionQueue::GOT_EVENT && ok;
      } else if (now >= silent_at) {
        timed_out_ = true;
        return false;
      } else if (now >= probe_.due()) {
        probe_.send_probe();
      }
    }
  }

  const Connection& connection_;
  grpc::ClientContext context_;
  grpc::CompletionQueue queue_;
  std::unique_ptr<grpc::ClientAsyncReader<v1::WatchResponse>> reader_;
  MajorityProbe probe_;
  std::optional<std::size_t> better_server_;
  bool timed_out_ = false;
};

// Returns true if the server responded with an error that is not retryable, so that the watch must end.
bool is_fatal(const AttemptError& attempt) {
  return attempt.delivery == Delivery::answered && !is_retryable(attempt);
}

}  // namespace

class Watch::Impl {
 public:
  Impl(Client& client, WatchOptions start, WatchHandler& handler)
      : client_(client.impl()),
        handler_(handler),
        start_(std::move(start)),
        thread_([this](const std::stop_token& stop) { run(stop); }) {}

  void switch_server() {
    const std::scoped_lock lock(mutex_);
    if (stream_ != nullptr) {
      stream_->cancel();
    }
  }
  [[nodiscard]] std::uint64_t position() const { return position_.load(); }

 private:
  // While this object exists, `stream_` points to the given stream, so that other threads can cancel the
  // stream.
  class StreamRegistration {
   public:
    StreamRegistration(Impl& watch, Stream& stream) : watch_(watch) { set(&stream); }
    StreamRegistration(const StreamRegistration&) = delete;
    StreamRegistration& operator=(const StreamRegistration&) = delete;
    ~StreamRegistration() { set(nullptr); }

   private:
    void set(Stream* stream) {
      const std::scoped_lock lock(watch_.mutex_);
      watch_.stream_ = stream;
    }
    Impl& watch_;
  };

  void run(const std::stop_token& stop) {
    std::optional<std::size_t> last_server;
    int failures = 0;  // Consecutive streams that made no progress.
    ForeignServers foreign_servers(client_.options().servers.size());
    while (!stop.stop_requested()) {
      const auto chosen = std::exchange(next_server_, std::nullopt);
      const std::size_t server = chosen ? *chosen : client_.pick_server(last_server);
      last_server = server;
      const bool had_position = start_.after_position.has_value();
      const auto position_before = position_.load();
      AttemptError failure = run_stream(server, stop);
      if (stop.stop_requested()) {
        return;
      }
      foreign_servers.record_failure(server, failure);
      if (foreign_servers.are_all_foreign()) {
        failure = foreign_servers.final_error();
      }
      if (is_fatal(failure)) {
        handler_.on_end(failure.error);
        return;
      }
      if (failure.error.reason == kResyncReason) {
        continue;
      }
      const bool made_progress =
          position_.load() != position_before || had_position != start_.after_position.has_value();
      failures = made_progress ? 0 : failures + 1;
      handler_.on_stream_error(client_.connection(server).name(), failure.error);
      back_off(failures, stop);
    }
  }

  // Opens a stream at `server` and delivers its events until it ends. Returns why it ended.
  AttemptError run_stream(std::size_t server, const std::stop_token& stop) {
    const Connection& connection = client_.connection(server);
    if (connection.connect(steady_clock::now() + client_.options().connect_timeout) !=
        ConnectResult::connected) {
      client_.record_health(server, false);
      return {.error = base::refused(base::Code::unavailable, "NO_CONNECTION",
                                     "cannot connect to " + connection.name()),
              .delivery = Delivery::not_sent};
    }
    v1::WatchRequest request;
    request.set_all_events(start_.all_events);
    request.set_late_activity(start_.late_activity);
    request.set_typing(start_.typing);
    if (start_.after_position) {
      request.set_after_position(*start_.after_position);
      request.set_cluster_id(start_.cluster_id);
    }
    v1::WatchResponse response;
    Stream stream(client_, server, request);
    const StreamRegistration registration(*this, stream);
    const std::stop_callback cancel(stop, [this] { switch_server(); });
    bool is_first = true;
    if (stream.wait_started(start_.silence_limit)) {
      while (stream.read(response, start_.silence_limit)) {
        if (stop.stop_requested()) {
          break;
        }
        if (response.has_resync()) {
          // Restart the watch at the present. The handler must then reload its data, which it does in
          // on_resync(). That method is called only after the new stream has started, so that no event is
          // lost between the reload and the new stream.
          start_.after_position.reset();
          resync_pending_ = true;
          return {.error = base::refused(base::Code::out_of_range, kResyncReason,
                                         "the position is too old to resume from")};
        }
        if (is_first) {
          is_first = false;
          client_.record_health(server, true);
          on_stream_started(connection.name(), response);
        }
        deliver(response);
      }
    }
    AttemptError failure = stream.finish();
    next_server_ = stream.better_server();
    if ((failure.delivery != Delivery::answered || failure.is_foreign) && !stop.stop_requested()) {
      client_.record_health(server, false);
    }
    return failure;
  }

  void on_stream_started(const std::string& server, const v1::WatchResponse& first) {
    if (first.has_heartbeat() && !first.heartbeat().as_of().cluster_id().empty()) {
      start_.cluster_id = first.heartbeat().as_of().cluster_id();
    }
    handler_.on_connected(server, first.position());
    if (resync_pending_) {
      resync_pending_ = false;
      handler_.on_resync();
    }
  }

  // Passes a response to the handler, but drops events at or before the position that was already delivered.
  void deliver(const v1::WatchResponse& response) {
    if (response.has_typing()) {  // A typing event is never replayed, and must not move the resume position.
      handler_.on_event(response);
      return;
    }
    const bool is_new = !start_.after_position || response.position() > *start_.after_position;
    if (!is_new && !response.has_heartbeat()) {
      return;
    }
    if (is_new) {
      start_.after_position = response.position();
    }
    handler_.on_event(response);
    position_.store(*start_.after_position);
  }

  static void back_off(int failures, const std::stop_token& stop) {
    if (failures == 0) {
      return;
    }
    const auto length = std::min(kFirstReconnectPause * (1 << std::min(failures - 1, 5)), kMaxReconnectPause);
    base::sleep_unless_stopped(length, stop);
  }

  static constexpr const char* kResyncReason = "RESYNC";

  Client::Impl& client_;
  WatchHandler& handler_;
  WatchOptions start_;  // Where the next stream starts. Used only on the watch's thread.
  bool resync_pending_ = false;
  // The server to try next, if the MajorityProbe found a better one than the current server.
  std::optional<std::size_t> next_server_;
  std::atomic<std::uint64_t> position_{0};
  std::mutex mutex_;
  Stream* stream_ = nullptr;  // Guarded by mutex_.
  std::jthread thread_;       // Declared last, because the thread uses all other fields.
};

Watch::Watch(Client& client, WatchOptions start, WatchHandler& handler)
    : impl_(std::make_unique<Impl>(client, std::move(start), handler)) {}
Watch::~Watch() = default;

void Watch::switch_server() { impl_->switch_server(); }
std::uint64_t Watch::position() const { return impl_->position(); }

}  // namespace parley::client
