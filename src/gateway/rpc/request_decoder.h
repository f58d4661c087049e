// Turns the message of a request into the protobuf bytes that the service takes. Small messages are decoded
// on the calling thread, and all others on a worker, so that no request can stall the network thread.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "base/error.h"
#include "gateway/net/worker_pool.h"
#include "gateway/rpc/message_codec.h"
#include "gateway/rpc/rpc_method.h"
#include "node/api/chat_node.h"

namespace parley::gateway {

// Decodes `message` into protobuf bytes. Returns nullopt if decoding and then parsing the result would cost
// more than `max_work_bytes`. `message` can then be passed again with a higher limit. A *work byte* is
// WorkerPool's unit of cost: about the time to parse one byte of protobuf. Thread-safe.
[[nodiscard]] std::optional<base::Result<std::string>> try_decode(const RpcMethod& method,
                                                                  RequestMessage& message,
                                                                  std::size_t max_work_bytes);

struct DecodeJob {
  const RpcMethod& method;
  RequestMessage message;
  ClientId client;
  node::Deadline deadline;  // A job that is still waiting at this time fails without being decoded.
  // The size of the request headers that `done` keeps in memory. The worker pool adds it to the job's memory
  // use.
  std::size_t header_bytes = 0;
  // Receives the decoded message on the worker's thread, and should parse it there too. If the pool rejects
  // the job, the callback may run on the thread that submitted the job.
  std::move_only_function<void(base::Result<std::string>)> done;
};

// Calls `job.done` once, unless the pool stops first. The error is OVERLOADED if the pool's queue is full.
void decode_on_worker(WorkerPool& workers, DecodeJob job);

}  // namespace parley::gateway
