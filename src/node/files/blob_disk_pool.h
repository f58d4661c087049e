// BlobDiskPool provides the threads that read or write the files of blobs. The threads mostly wait for the
// disk, so their number does not depend on the number of cores. The pool starts another thread, up to a
// maximum, if a job arrives while all existing threads are busy. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/threads/bounded_queue.h"
#include "node/util/thread_name.h"

namespace parley::node {

class BlobDiskPool {
 public:
  using Job = std::move_only_function<void()>;

  BlobDiskPool(const char* thread_name, std::size_t max_threads, std::size_t max_waiting_jobs)
      : thread_name_(thread_name), max_threads_(max_threads), jobs_(thread_name, max_waiting_jobs) {}
  ~BlobDiskPool() { stop(); }
  BlobDiskPool(const BlobDiskPool&) = delete;
  BlobDiskPool& operator=(const BlobDiskPool&) = delete;

  // Moves `job` into the pool. Returns false, and leaves `job` unchanged, if the pool is full or stopped, or
  // has no thread and cannot start one.
  [[nodiscard]] bool try_run(Job& job) {
    const std::scoped_lock lock(mutex_);
    if (unfinished_jobs_ >= threads_.size() && threads_.size() < max_threads_ && !is_stopped_) {
      start_thread();
    }
    ++unfinished_jobs_;
    if (threads_.empty() || !jobs_.try_push(std::move(job))) {
      --unfinished_jobs_;
      return false;
    }
    return true;
  }

  // Waits for the running jobs, and destroys the waiting ones without running them.
  void stop() {
    // Destroying `threads` joins the threads. That must happen after the lock is released, because a job that
    // calls try_run() needs the lock. `threads` is therefore declared before `lock`.
    std::vector<std::jthread> threads;
    const std::scoped_lock lock(mutex_);
    is_stopped_ = true;
    jobs_.close();
    threads.swap(threads_);
  }

 private:
  void start_thread() {
    try {
      threads_.emplace_back([this] { serve(); });
    } catch (const std::system_error&) {
      return;  // The process has reached its limit on threads, so the existing threads do all the jobs.
    }
  }

  void serve() {
    set_thread_name(thread_name_);
    for (auto jobs = jobs_.pop_some(1); !jobs.empty(); jobs = jobs_.pop_some(1)) {
      if (!is_stopped_) {
        std::exchange(jobs.front(), nullptr)();
      }
      --unfinished_jobs_;
    }
  }

  const char* const thread_name_;
  const std::size_t max_threads_;
  base::BoundedQueue<Job, base::Consumers::multiple> jobs_;
  std::atomic<std::size_t> unfinished_jobs_{0};
  std::atomic<bool> is_stopped_{false};
  std::mutex mutex_;  // Guards `threads_`.
  std::vector<std::jthread> threads_;
};

}  // namespace parley::node
