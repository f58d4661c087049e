#include "operations/call_workers.h"

#include <pthread.h>

#include "service/common_errors.h"

namespace parley::operations {
namespace {

base::Error workers_stopped() {
  return base::refused(base::NodeProblem::shutting_down, "This node is shutting down; try another node.");
}

}  // namespace

CallWorkers::CallWorkers(const std::string& name, std::size_t threads, std::size_t max_waiting)
    : queue_(name, max_waiting) {
  for (std::size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this] { run(); });
  }
}

void CallWorkers::submit(node::Deadline deadline, Job job) {
  QueuedJob queued{deadline, std::move(job)};
  if (!queue_.try_push(std::move(queued))) {
    // NOLINTNEXTLINE(bugprone-use-after-move): a failed push leaves its argument unchanged.
    queued.job(is_stopping_ ? workers_stopped() : service::overloaded());
  }
}

void CallWorkers::stop() {
  is_stopping_ = true;
  queue_.close();
  threads_.clear();
}

void CallWorkers::run() {
  ::pthread_setname_np(::pthread_self(), queue_.name().c_str());
  for (auto taken = queue_.pop_some(1); !taken.empty(); taken = queue_.pop_some(1)) {
    QueuedJob queued = std::move(taken.front());
    if (is_stopping_) {
      queued.job(workers_stopped());
    } else if (std::chrono::steady_clock::now() >= queued.deadline) {
      queued.job(base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
                               "The call's deadline passed while it waited for earlier calls."));
    } else {
      queued.job(std::nullopt);
    }
  }
}

}  // namespace parley::operations
