#include "client/file_transfer.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <future>

#include "base/limits.h"
#include "client/transfer_window.h"

namespace parley::client {
namespace {

template <class Response>
struct ChunkCall {
  std::chrono::steady_clock::time_point started_at;
  std::future<base::Result<Response>> response;
};

// Waits for the call's response, and adjusts `window` to the time that it took.
template <class Response>
base::Result<Response> await_chunk(ChunkCall<Response>& call, TransferWindow& window) {
  const auto blocked_since = std::chrono::steady_clock::now();
  auto response = call.response.get();
  const auto now = std::chrono::steady_clock::now();
  window.on_response({.call = now - call.started_at, .blocked = now - blocked_since});
  return response;
}

// Makes one call for each chunk of `file`. `fill` completes each request, and `on_response` receives the
// responses in order. Stops at the first error.
template <class Request, class Response>
base::Result<void> for_each_chunk(Client& client, const v1::File& file, const CallOptions& call, auto fill,
                                  auto on_response) {
  std::deque<ChunkCall<Response>> in_flight;
  TransferWindow window;
  base::Result<void> result;
  for (std::uint64_t offset_bytes = 0; result && (offset_bytes < file.size_bytes() || !in_flight.empty());) {
    if (offset_bytes < file.size_bytes() && in_flight.size() < window.size()) {
      Request request;
      request.set_file_id(file.id());
      request.set_offset_bytes(std::exchange(offset_bytes, offset_bytes + base::kChunkBytes));
      if (result = fill(request); result) {
        // Despite its name, Client::read() is used for uploads too. It simply retries a failed call, which is
        // safe because writing a chunk is idempotent, so there is no unknown outcome to track.
        auto response = std::async(std::launch::async, [&, request = std::move(request)] {
          return client.read<Response>(request, call);
        });
        in_flight.push_back({std::chrono::steady_clock::now(), std::move(response)});
      }
    } else {
      const auto response = await_chunk(in_flight.front(), window);
      in_flight.pop_front();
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
