// BlobWritePool provides the threads on which the blob store writes the blobs of one batch concurrently. The
// threads mostly wait for the disk, so their number does not depend on the number of cores. They start when
// they are first needed. Only one thread may call run().
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <future>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/ensure.h"
#include "base/threads/bounded_queue.h"
#include "blobs/store.h"
#include "node/util/thread_name.h"

namespace parley::node {

class BlobWritePool {
 public:
  BlobWritePool() = default;
  ~BlobWritePool() { jobs_.close(); }
  BlobWritePool(const BlobWritePool&) = delete;
  BlobWritePool& operator=(const BlobWritePool&) = delete;

  // Implements blobs::RunJobs. The calling thread runs the first job itself, so that a single job needs no
  // other thread.
  void run(std::size_t count, const std::function<void(std::size_t)>& job) {
    start_threads_for(count);
    if (threads_.empty()) {
      blobs::run_jobs_in_order(count, job);
      return;
    }
    std::vector<std::future<void>> results;
    for (std::size_t index = 1; index < count; ++index) {
      Job task([&job, index] { job(index); });
      results.push_back(task.get_future());
      base::ensure(jobs_.push_blocking(std::move(task)), "the queue must be open while the pool exists");
    }
    if (count > 0) {
      job(0);
    }
    for (std::future<void>& result : results) {
      result.get();
    }
  }

 private:
  using Job = std::packaged_task<void()>;
  static constexpr std::size_t kMaxConcurrentJobs = 8;

  void start_threads_for(std::size_t job_count) {
    try {
      while (threads_.size() + 1 < std::min(job_count, kMaxConcurrentJobs)) {
        threads_.emplace_back([this] { serve(); });
      }
    } catch (const std::system_error&) {
      return;  // The process has reached its limit on threads, so the existing threads do all the jobs.
    }
  }

  void serve() {
    set_thread_name("blob-write");
    for (auto jobs = jobs_.pop_some(1); !jobs.empty(); jobs = jobs_.pop_some(1)) {
      jobs.front()();
    }
  }

  base::BoundedQueue<Job, base::Consumers::multiple> jobs_{"blob-write", kMaxConcurrentJobs};
  // Declared last, so that the threads end before the queue is destroyed.
  std::vector<std::jthread> threads_;
};

}  // namespace parley::node
