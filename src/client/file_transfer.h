// Uploads and downloads a file's contents. Each chunk is a separate call, which can fail over to any node,
// and up to 16 chunks are in flight at once.
//
// upload() and download() block. `source` and `sink` run on the caller's thread. `call.on_retry` can run on
// any thread, and on several at once.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "client/client.h"

namespace parley::client {

// Returns `options` with timeouts that suit a file transfer. On a slow connection, one chunk can take longer
// than the normal attempt and keepalive timeouts allow.
[[nodiscard]] ClientOptions with_transfer_timeouts(ClientOptions options);

// Supplies the data of an upload. It must return exactly `size_bytes` bytes, starting at `offset_bytes`.
using UploadSource =
    std::function<base::Result<std::string>(std::uint64_t offset_bytes, std::size_t size_bytes)>;
// Uploads the contents of `file`. It is safe to repeat an upload that has failed.
[[nodiscard]] base::Result<void> upload(Client& client, const v1::File& file, const CallOptions& call,
                                        const UploadSource& source);

// Receives the chunks of a download, in order.
using DownloadSink = std::function<base::Result<void>(const std::string& bytes)>;
// Downloads the contents of `file`. If `stale` is true, the chunks are fetched with stale reads.
[[nodiscard]] base::Result<void> download(Client& client, const v1::File& file, bool stale,
                                          const CallOptions& call, const DownloadSink& sink);

}  // namespace parley::client
