#include "node/requests/forwarded_call_server.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/util/thread_name.h"

namespace parley::node {

CallReply make_reply(std::uint64_t forward_id, base::Result<std::string> result) {
  CallReply reply{.forward_id = forward_id};
  if (result) {
    if (result->size() > kMaxResponseBytes) {
      reply.answer = base::outcome_unknown(base::Code::internal, "ANSWER_TOO_LARGE",
                                           "The leader's response exceeds the size limit.");
    } else {
      reply.answer = base::Payload(*std::move(result));
    }
    return reply;
  }
  base::Error error = std::move(result).error();
  if (error.node_problem != base::NodeProblem::none) {
    reply.answer = error.outcome == base::Outcome::refused ? CallFailure::not_served : CallFailure::lost;
  } else {
    reply.answer = std::move(error);
  }
  return reply;
}

ForwardedCallServer::ForwardedCallServer(std::size_t max_calls, std::size_t max_size_bytes, Reply reply)
    : reply_(std::move(reply)),
      call_permits_(std::make_shared<Permits>(max_calls)),
      byte_permits_(std::make_shared<Permits>(max_size_bytes)),
      queue_("calls", max_calls),
      thread_([this] { run(); }) {}

void ForwardedCallServer::set_handler(std::weak_ptr<ApiHandler> handler) {
  const std::scoped_lock lock(mutex_);
  handler_ = std::move(handler);
}

bool ForwardedCallServer::serve(const raft::Member& origin, ForwardCall& forward) {
  auto permit = Permit::try_acquire(call_permits_);
  auto byte_permit = Permit::try_acquire(byte_permits_, forward.call.request.size_bytes());
  if (!permit || !byte_permit) {
    return false;
  }
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(forward.deadline_ms);
  Job job{origin, std::move(forward), deadline, std::move(*permit), std::move(*byte_permit)};
  if (queue_.try_push(std::move(job))) {
    return true;
  }
  forward = std::move(job.forward);  // NOLINT(bugprone-use-after-move): a failed push does not move
  return false;
}

void ForwardedCallServer::stop() {
  queue_.close();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void ForwardedCallServer::run() {
  set_thread_name("calls");
  while (true) {
    auto jobs = queue_.pop_all();
    if (jobs.empty()) {
      return;
    }
    for (Job& job : jobs) {
      dispatch(std::move(job));
    }
  }
}

void ForwardedCallServer::dispatch(Job job) {
  std::shared_ptr<ApiHandler> handler;
  {
    const std::scoped_lock lock(mutex_);
    handler = handler_.lock();
  }
  if (!handler) {
    reply_(job.origin, {.forward_id = job.forward.forward_id, .answer = CallFailure::not_served});
    return;
  }
  handler->on_call(std::move(job.forward.call), job.deadline,
                   [this, origin = job.origin, id = job.forward.forward_id, permit = std::move(job.permit),
                    byte_permit = std::move(job.byte_permit)](base::Result<std::string> result) {
                     reply_(origin, make_reply(id, std::move(result)));
                   });
}

}  // namespace parley::node
