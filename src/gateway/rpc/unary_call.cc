#include "gateway/rpc/unary_call.h"

#include <cstddef>
#include <utility>

#include "gateway/http/origin_policy.h"

namespace parley::gateway {
namespace {

// Estimates the cost of encoding the response, in WorkerPool's "work bytes". A protobuf response counts as
// zero, because it is only copied, which is cheap at any size.
std::size_t encoding_work_bytes(const base::Result<service::EncodedResponse>& result, Codec codec) {
  if (!result) {
    return result.error().message.size();
  }
  return codec == Codec::json ? result->bytes.size() : 0;
}

}  // namespace

UnaryCall::UnaryCall(const std::shared_ptr<Exchange>& exchange, CallInfo call_info,
                     std::shared_ptr<EventLoop> loop, std::shared_ptr<WorkerPool> workers)
    : exchange_(exchange),
      client_(exchange->client()),
      call_info_(std::move(call_info)),
      loop_(std::move(loop)),
      workers_(std::move(workers)) {}

void UnaryCall::post(std::move_only_function<void()> task) {
  loop_->post_for(client_, TaskKind::requests, std::move(task));
}

void UnaryCall::complete(base::Result<service::EncodedResponse> result) {
  const std::size_t work_bytes = encoding_work_bytes(result, call_info_.dialect.codec());
  if (work_bytes <= kMaxInlineWorkBytes) {
    post([self = shared_from_this(), result = std::move(result)]() mutable {
      self->respond(self->encode(std::move(result)));
    });
    return;
  }
  // This job is queued without a limit of its own, because the service's budget for unread responses already
  // bounds how many such jobs can wait.
  workers_->submit(client_, work_bytes, [self = shared_from_this(), result = std::move(result)]() mutable {
    if (!self->exchange_.expired()) {
      self->post([self, response = self->encode(std::move(result))]() mutable {
        self->respond(std::move(response));
      });
    }
  });
}

Response UnaryCall::encode(base::Result<service::EncodedResponse> result) const {
  Response response = result ? call_info_.dialect.unary_response(call_info_.method, *std::move(result))
                             : call_info_.dialect.unary_error(result.error());
  add_cors_headers(response, call_info_.allowed_origin);
  return response;
}

void UnaryCall::respond(Response response) {
  // An HTTP/1.1 connection uses one exchange for all its requests, so a second response would be taken for
  // the response to the client's next request.
  if (std::exchange(has_responded_, true)) {
    return;
  }
  if (const auto exchange = exchange_.lock()) {
    exchange->respond(std::move(response));
  }
}

}  // namespace parley::gateway
