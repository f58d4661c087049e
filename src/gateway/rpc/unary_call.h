// UnaryCall carries the response of one unary call back to its connection. The service may produce the
// response on any thread. The response is encoded on the network thread if that is cheap, and on a worker
// otherwise. The jobs on those threads share ownership of the UnaryCall, so the UnaryCall may outlive its
// connection and the gateway. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/error.h"
#include "gateway/http/exchange.h"
#include "gateway/net/event_loop.h"
#include "gateway/net/worker_pool.h"
#include "gateway/rpc/dialect.h"
#include "gateway/rpc/rpc_method.h"
#include "service/service.h"

namespace parley::gateway {

// The method and dialect of a call, and the origin for its CORS header (empty if it needs none).
struct CallInfo {
  const RpcMethod& method;
  Dialect dialect;
  std::string allowed_origin;
};

class UnaryCall final : public service::Executor, public std::enable_shared_from_this<UnaryCall> {
 public:
  UnaryCall(const std::shared_ptr<Exchange>& exchange, CallInfo call_info, std::shared_ptr<EventLoop> loop,
            std::shared_ptr<WorkerPool> workers);

  // Runs `task` on the network thread. That thread's time is shared fairly among connections, and the task's
  // time is charged to this call's connection.
  void post(std::move_only_function<void()> task) override;

  // Encodes the response or error, and sends it to the client. If this is called twice, the client gets only
  // the response that is encoded first (see OverdueCalls).
  void complete(base::Result<service::EncodedResponse> result);

 private:
  [[nodiscard]] Response encode(base::Result<service::EncodedResponse> result) const;
  void respond(Response response);  // For the network thread only.

  const std::weak_ptr<Exchange> exchange_;
  const ClientId client_;
  const CallInfo call_info_;
  const std::shared_ptr<EventLoop> loop_;
  const std::shared_ptr<WorkerPool> workers_;
  bool has_responded_ = false;  // For the network thread only.
};

}  // namespace parley::gateway
