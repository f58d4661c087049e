#include "client/file_transfer.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <future>
#include <ranges>
#include <utility>

#include "base/limits.h"
#include "client/transfer_window.h"

namespace parley::client {
namespace {

constexpr int kMaxChunkRepeats = 4;

// The calls of one transfer that are in flight, oldest first. The destructor waits for them.
template <class Request, class Response>
class ChunkCalls {
 public:
  ChunkCalls(Client& client, const CallOptions& options) : client_(client), options_(options) {}

  [[nodiscard]] bool is_empty() const { return calls_.empty(); }
  [[nodiscard]] bool is_full() const { return calls_.size() >= window_.size(); }

  void start(Request request) {
    Call& call = calls_.emplace_back(std::move(request), std::chrono::steady_clock::now());
    call.response = std::async(std::launch::async, [this, &call] { return send(call.request); });
  }

  // Waits for the response to the oldest call.
  base::Result<Response> take_response() {
    const auto blocked_since = std::chrono::steady_clock::now();
    Call& oldest = calls_.front();
    auto response = oldest.response.get();
    // The first chunk is always sent alone, so repeating it alone would not help.
    const bool is_first_chunk = oldest.request.offset_bytes() == 0;
    if (!response && has_run_out_of_time(response.error()) && !is_first_chunk) {
      response = repeat_oldest_alone();
    }
    const auto now = std::chrono::steady_clock::now();
    window_.on_response({.call = now - oldest.started_at, .blocked = now - blocked_since});
    calls_.pop_front();
    return response;
  }

 private:
  struct Call {
    Request request;
    std::chrono::steady_clock::time_point started_at;
    std::future<base::Result<Response>> response;
  };

  // UNAVAILABLE also counts as running out of time. When a call's time is up, the client returns the error of
  // a failed attempt, and that error is UNAVAILABLE if the attempt lost its connection.
  static bool has_run_out_of_time(const base::Error& error) {
    return error.code == base::Code::deadline_exceeded || error.code == base::Code::unavailable;
  }

  // Waits for the other calls, and then repeats the oldest call alone. If the connection has become slow, all
  // chunks in flight can time out together, although each would succeed alone. A repeated call can time out
  // too, because it queues behind the data that the other calls left in the socket's buffer. The call is
  // therefore repeated up to kMaxChunkRepeats times, for as long as it fails with DEADLINE_EXCEEDED.
  base::Result<Response> repeat_oldest_alone() {
    for (const Call& other : calls_ | std::views::drop(1)) {
      other.response.wait();
    }
    for (int repeats = 1;; ++repeats) {
      auto response = send(calls_.front().request);
      if (response || response.error().code != base::Code::deadline_exceeded || repeats == kMaxChunkRepeats) {
        return response;
      }
    }
  }

  // Despite its name, Client::read() is used for uploads too. It simply retries a failed call, which is safe
  // because writing a chunk is idempotent, so there is no unknown outcome to track.
  base::Result<Response> send(const Request& request) { return client_.read<Response>(request, options_); }

  Client& client_;
  const CallOptions& options_;
  TransferWindow window_;
  std::deque<Call> calls_;
};

// Makes one call for each chunk of `file`. This function sets the file id and the offset in each request, and
// `fill` sets any other fields. `on_response` receives the responses in order. Stops at the first error.
template <class Request, class Response>
base::Result<void> for_each_chunk(Client& client, const v1::File& file, const CallOptions& call, auto fill,
                                  auto on_response) {
  ChunkCalls<Request, Response> in_flight(client, call);
  base::Result<void> result;
  for (std::uint64_t offset_bytes = 0;
       result && (offset_bytes < file.size_bytes() || !in_flight.is_empty());) {
    if (offset_bytes < file.size_bytes() && !in_flight.is_full()) {
      Request request;
      request.set_file_id(file.id());
      request.set_offset_bytes(std::exchange(offset_bytes, offset_bytes + base::kChunkBytes));
      if (result = fill(request); result) {
        in_flight.start(std::move(request));
      }
    } else {
      const auto response = in_flight.take_response();
      result = response ? on_response(*response) : std::unexpected(response.error());
    }
  }
  return result;
}

}  // namespace

ClientOptions with_transfer_timeouts(ClientOptions options) {
  options.attempt_timeout = options.timeout;
  options.keepalive_timeout = options.timeout;
  options.timeout *= 3;
  return options;
}

base::Result<void> upload(Client& client, const v1::File& file, const CallOptions& call,
                          const UploadSource& source) {
  const auto fill = [&](v1::WriteFileRequest& request) -> base::Result<void> {
    auto bytes = source(request.offset_bytes(),
                        std::min(base::kChunkBytes, file.size_bytes() - request.offset_bytes()));
    if (!bytes) {
      return std::unexpected(bytes.error());
    }
    request.set_data(*std::move(bytes));
    return {};
  };
  return for_each_chunk<v1::WriteFileRequest, v1::WriteFileResponse>(
      client, file, call, fill, [](const auto&) { return base::Result<void>(); });
}

base::Result<void> download(Client& client, const v1::File& file, bool stale, const CallOptions& call,
                            const DownloadSink& sink) {
  const auto fill = [stale](v1::ReadFileRequest& request) {
    request.set_stale(stale);
    request.set_room_preview(true);  // The caller may have found `file` while previewing a room.
    return base::Result<void>();
  };
  return for_each_chunk<v1::ReadFileRequest, v1::ReadFileResponse>(
      client, file, call, fill, [&sink](const auto& response) { return sink(response.data()); });
}

}  // namespace parley::client
