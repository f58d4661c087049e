#include "client/file_transfer.h"

#include <algorithm>
#include <deque>
#include <future>

#include "base/limits.h"

namespace parley::client {
namespace {

constexpr std::size_t kChunksAtOnce = 4;
// If a chunk keeps the transfer waiting for longer than this, only one chunk is sent at a time. On a slow
// connection, parallel chunks would only compete for the bandwidth.
constexpr std::chrono::milliseconds kQuickChunk{500};

// Makes one call for each chunk of `file`. `fill` completes each request, and `on_response` receives the
// responses in order. Stops at the first error.
template <class Request, class Response>
base::Result<void> each_chunk(Client& client, const v1::File& file, const CallOptions& call, auto fill,
                              auto take) {
  std::deque<std::future<base::Result<Response>>> under_way;
  std::size_t at_once = 1;
  base::Result<void> done;
  for (std::uint64_t offset_bytes = 0; done && (offset_bytes < file.size_bytes() || !under_way.empty());) {
    if (offset_bytes < file.size_bytes() && under_way.size() < at_once) {
      Request request;
      request.set_file_id(file.id());
      request.set_offset_bytes(std::exchange(offset_bytes, offset_bytes + base::kChunkBytes));
      if (done = fill(request); done) {
        // Uploads use read() too. Writing a chunk is idempotent, so there is no unknown outcome to track.
        under_way.push_back(std::async(std::launch::async, [&, request = std::move(request)] {
          return client.read<Response>(request, call);
        }));
      }
    } else {
      at_once = under_way.front().wait_for(kQuickChunk) == std::future_status::ready ? kChunksAtOnce : 1;
      const auto answer = under_way.front().get();
      under_way.pop_front();
      done = answer ? take(*answer) : std::unexpected(answer.error());
    }
  }
  return done;
}

}  // namespace

ClientOptions patient(ClientOptions options) {
  options.attempt_timeout = options.timeout;
  options.keepalive_timeout = options.timeout;
  options.timeout *= 3;
  return options;
}

base::Result<void> upload(Client& client, const v1::File& file, const CallOptions& call,
                          const NextBytes& next) {
  const auto fill = [&](v1::WriteFileRequest& request) -> base::Result<void> {
    auto bytes =
        next(request.offset_bytes(), std::min(base::kChunkBytes, file.size_bytes() - request.offset_bytes()));
    if (!bytes) {
      return std::unexpected(bytes.error());
    }
    request.set_data(*std::move(bytes));
    return {};
  };
  return each_chunk<v1::WriteFileRequest, v1::WriteFileResponse>(
      client, file, call, fill, [](const auto&) { return base::Result<void>(); });
}

base::Result<void> download(Client& client, const v1::File& file, bool stale, const CallOptions& call,
                            const TakeBytes& take) {
  const auto fill = [stale](v1::ReadFileRequest& request) {
    request.set_stale(stale);
    return base::Result<void>();
  };
  return each_chunk<v1::ReadFileRequest, v1::ReadFileResponse>(
      client, file, call, fill, [&take](const auto& answer) { return take(answer.data()); });
}

}  // namespace parley::client
