// WorkerPool runs the work for clients that would take too long on the network thread: inflating and parsing
// large requests, encoding large responses, converting the payloads of incoming hooks, and rendering the
// metrics.
//
// A job cannot be interrupted, and the most expensive request takes half a second. So jobs are sorted into
// size classes, each with its own thread and FairQueue, and a job waits only for jobs of its own class.
// The threads of the larger classes have a lower scheduling priority than the node's other threads.
//
// The size of a job is estimated in "work bytes": one is about the time to parse one byte of protobuf.
// All methods are thread-safe, but stop() must not be called from a job.
#pragma once

#include <array>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <limits>
#include <mutex>
#include <thread>
#include <unordered_map>

#include "gateway/net/fair_queue.h"
#include "gateway/net/gateway_limits.h"

namespace parley::gateway {

// An RPC message is decoded or encoded without a worker if that takes at most this many work bytes, because
// switching threads would cost more.
inline constexpr std::size_t kMaxInlineWorkBytes = 2UL * 1024;

class WorkerPool {
 public:
  using Task = std::move_only_function<void()>;

  explicit WorkerPool(const GatewayLimits& limits);
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Returns the upper size limit of the size class (see kSizeClasses) to which a job of `work_bytes` belongs.
  [[nodiscard]] static std::size_t class_limit(std::size_t work_bytes);

  // Queues a task. Returns false instead if the pool is stopping, or if the limit on waiting work has been
  // reached, either for this client or for the task's whole size class. `held_bytes` is the memory that the
  // task holds while it waits.
  [[nodiscard]] bool try_submit(ClientId client, std::size_t work_bytes, std::size_t held_bytes, Task task);
  // Queues a task regardless of the limits. For a task that must not be rejected, and whose memory is limited
  // elsewhere.
  void submit(ClientId client, std::size_t work_bytes, Task task);

  // Waits for the running jobs. Waiting jobs, and any submitted later, are destroyed without running.
  void stop();

 private:
  struct SizeClass {
    std::size_t max_work_bytes;
    int niceness;
    const char* thread_name;
  };
  static constexpr std::array<SizeClass, 3> kSizeClasses = {{
      {32UL * 1024, 0, "work-small"},                               // A long message, or a page of messages.
      {512UL * 1024, 5, "work-medium"},                             // A chunk of a file.
      {std::numeric_limits<std::size_t>::max(), 10, "work-large"},  // An import, or the largest pages.
  }};

  struct Job {
    ClientId client;
    std::size_t held_bytes = 0;
    Task task;
  };
  struct Worker {
    std::mutex mutex;  // Guards all fields except `thread`.
    std::condition_variable wake;
    FairQueue<Job> jobs;
    std::size_t held_bytes = 0;
    std::unordered_map<ClientId, std::size_t> held_bytes_by_client;
    bool is_stopping = false;
    std::thread thread;
  };

  [[nodiscard]] static std::size_t class_of(std::size_t work_bytes);
  // The caller of these two methods must hold the worker's mutex.
  [[nodiscard]] bool try_reserve(Worker& worker, ClientId client, std::size_t held_bytes) const;
  static void release(Worker& worker, const Job& job);
  static void run(Worker& worker, const SizeClass& size_class);

  const std::size_t max_bytes_;
  const std::size_t max_bytes_per_client_;
  std::array<Worker, kSizeClasses.size()> workers_;
};

}  // namespace parley::gateway
