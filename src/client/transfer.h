// The bytes of a file, to the cluster and from it: a few chunks at once, each a call of its own that goes on
// at any node. Owned by: nobody. Blocks its caller, on whose thread `next` and `take` run; `call.on_retry`
// does not.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "client/client.h"

namespace parley::client {

// For a client that transfers: on a slow line one chunk takes longer than a node may otherwise be silent.
[[nodiscard]] ClientOptions patient(ClientOptions options);

// `next` gives exactly so many bytes. After an error, the same again does no harm.
using NextBytes =
    std::function<base::Result<std::string>(std::uint64_t offset_bytes, std::size_t size_bytes)>;
[[nodiscard]] base::Result<void> upload(Client& client, const v1::File& file, const CallOptions& call,
                                        const NextBytes& next);

// `take` gets them in order.
using TakeBytes = std::function<base::Result<void>(const std::string& bytes)>;
[[nodiscard]] base::Result<void> download(Client& client, const v1::File& file, bool stale,
                                          const CallOptions& call, const TakeBytes& take);

}  // namespace parley::client
