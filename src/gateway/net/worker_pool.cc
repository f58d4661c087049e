#include "gateway/net/worker_pool.h"

#include <unistd.h>

#include <chrono>
#include <tuple>
#include <utility>

#include "node/util/thread_name.h"

namespace parley::gateway {

WorkerPool::WorkerPool(const GatewayLimits& limits)
    : max_bytes_(limits.max_worker_bytes), max_bytes_per_client_(limits.max_worker_bytes_per_connection) {
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    workers_.at(i).thread = std::thread([this, i] { run(workers_.at(i), kSizeClasses.at(i)); });
  }
}

WorkerPool::~WorkerPool() { stop(); }

std::size_t WorkerPool::class_of(std::size_t work_bytes) {
  std::size_t index = 0;
  while (work_bytes > kSizeClasses.at(index).max_work_bytes) {
    ++index;
  }
  return index;
}

std::size_t WorkerPool::class_limit(std::size_t work_bytes) {
  return kSizeClasses.at(class_of(work_bytes)).max_work_bytes;
}

bool WorkerPool::try_submit(ClientId client, std::size_t work_bytes, std::size_t held_bytes, Task task) {
  Worker& worker = workers_.at(class_of(work_bytes));
  {
    const std::scoped_lock lock(worker.mutex);
    if (worker.is_stopping || !try_reserve(worker, client, held_bytes)) {
      return false;
    }
    worker.jobs.push(client, {client, held_bytes, std::move(task)});
  }
  worker.wake.notify_one();
  return true;
}

void WorkerPool::submit(ClientId client, std::size_t work_bytes, Task task) {
  std::ignore = try_submit(client, work_bytes, 0, std::move(task));
}

// Counts a job's `held_bytes` against the worker's memory limit, or returns false if they do not fit. Half of
// the limit is reserved for clients that have nothing waiting, so that a few clients with long backlogs
// cannot shut out the others.
bool WorkerPool::try_reserve(Worker& worker, ClientId client, std::size_t held_bytes) const {
  if (held_bytes == 0) {
    return true;
  }
  const auto own = worker.held_bytes_by_client.find(client);
  const bool fits = own == worker.held_bytes_by_client.end()
                        ? worker.held_bytes + held_bytes <= max_bytes_
                        : worker.held_bytes + held_bytes <= max_bytes_ / 2 &&
                              own->second + held_bytes <= max_bytes_per_client_;
  if (fits) {
    worker.held_bytes += held_bytes;
    worker.held_bytes_by_client[client] += held_bytes;
  }
  return fits;
}

void WorkerPool::release(Worker& worker, const Job& job) {
  if (job.held_bytes == 0) {
    return;
  }
  worker.held_bytes -= job.held_bytes;
  std::size_t& own_bytes = worker.held_bytes_by_client.at(job.client);
  own_bytes -= job.held_bytes;
  if (own_bytes == 0) {
    worker.held_bytes_by_client.erase(job.client);
  }
}

void WorkerPool::run(Worker& worker, const SizeClass& size_class) {
  node::set_thread_name(size_class.thread_name);
  // On Linux this changes the calling thread only. If it fails, the thread keeps the normal priority.
  std::ignore = ::nice(size_class.niceness);
  std::unique_lock lock(worker.mutex);
  while (true) {
    worker.wake.wait(lock, [&worker] { return worker.is_stopping || !worker.jobs.empty(); });
    if (worker.is_stopping) {
      return;
    }
    Job job = *worker.jobs.take();
    release(worker, job);
    lock.unlock();
    const auto began = std::chrono::steady_clock::now();
    job.task();
    job.task = nullptr;  // The task's destructor may submit another job, so the lock must not be held.
    const auto elapsed = std::chrono::steady_clock::now() - began;
    lock.lock();
    worker.jobs.finish(elapsed);
  }
}

void WorkerPool::stop() {
  for (Worker& worker : workers_) {
    {
      const std::scoped_lock lock(worker.mutex);
      worker.is_stopping = true;
    }
    worker.wake.notify_one();
  }
  for (Worker& worker : workers_) {
    if (worker.thread.joinable()) {
      worker.thread.join();
    }
    worker.jobs = {};  // No other thread uses the queue of a worker that has stopped.
  }
}

}  // namespace parley::gateway
