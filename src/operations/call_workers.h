// CallWorkers runs blocking API calls. It has a fixed number of threads and a queue of fixed size. So even a
// flood of calls blocks no other thread, and uses a bounded amount of memory. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/threads/bounded_queue.h"
#include "node/api/chat_node.h"

namespace parley::operations {

class CallWorkers {
 public:
  // A Job is called exactly once. If `refusal` is empty, the job does the API call's work. Otherwise it only
  // responds with that error.
  using Job = std::move_only_function<void(std::optional<base::Error> refusal)>;

  CallWorkers(const std::string& name, std::size_t threads, std::size_t max_waiting);
  ~CallWorkers() { stop(); }
  CallWorkers(const CallWorkers&) = delete;
  CallWorkers& operator=(const CallWorkers&) = delete;

  // Queues `job` for a worker thread, and never blocks. The job is refused if the queue is full, if the
  // deadline passes while the job is queued, or if the workers stop.
  void submit(node::Deadline deadline, Job job);
  // Refuses the queued jobs, and waits for the running ones. Call it from one thread only.
  void stop();

 private:
  struct QueuedJob {
    node::Deadline deadline;
    Job job;
  };
  void run();

  base::BoundedQueue<QueuedJob, base::Consumers::multiple> queue_;
  std::atomic<bool> is_stopping_ = false;
  std::vector<std::jthread> threads_;
};

// Runs `work`, which returns a response or an error, on one of `workers`, and passes its result to `reply`.
template <class Response, class Work>
void serve_call(CallWorkers& workers, node::Deadline deadline,
                std::move_only_function<void(base::Result<Response>)> reply, Work work) {
  workers.submit(deadline, [reply = std::move(reply),
                            work = std::move(work)](std::optional<base::Error> refusal) mutable {
    if (refusal) {
      reply(std::unexpected(*std::move(refusal)));
    } else {
      reply(work());
    }
  });
}

}  // namespace parley::operations
