// EventLoop is the network thread: Asio's event loop, which serves all connections and also runs consensus.
//
// So that no client can delay heartbeats, a client's requests are not processed directly in a socket's
// handler. Work for clients is queued with post_for() and runs in short time slices. There is one queue for
// requests, and one for the output of streams such as watches (see TaskKind). Each iteration handles the
// ready sockets and timers, one slice of the request queue, the core loop, and one slice of the stream queue.
//
// Calls that are in progress share ownership of the loop. Any thread may post, and tasks that are posted
// together cost one wake-up.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "gateway/net/fair_queue.h"
#include "gateway/net/recent_maximum.h"
#include "service/service.h"

namespace boost::asio {
class io_context;  // NOLINT(readability-identifier-naming): Asio's name
}

namespace parley::gateway {

// Work for clients has two queues, and each gets its own time slice in every loop iteration. So an event for
// thousands of watchers does not delay calls, and a flood of calls does not delay events.
enum class TaskKind : std::uint8_t { requests, streams };

class EventLoop : public service::Executor {
 public:
  using Task = std::move_only_function<void()>;

  EventLoop();
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  [[nodiscard]] boost::asio::io_context& context() const { return *context_; }
  void start();
  [[nodiscard]] bool is_loop_thread() const { return loop_thread_id_ == std::this_thread::get_id(); }

  // Runs `task` on the network thread. Tasks run in the order in which they were posted. If the loop has
  // stopped, the task is destroyed immediately without running.
  void post(Task task) override;

  // Queues work for a client. Each loop iteration spends a short time slice on each TaskKind, and the clients
  // share that slice evenly. The tasks of one client and kind run in order. Tasks that are still queued when
  // the loop stops are destroyed without running.
  void post_for(ClientId client, TaskKind kind, Task task);
  // Returns true when the running task of a client should post the rest of its work and return. This and the
  // next four methods are for the network thread only.
  [[nodiscard]] bool should_yield() const { return std::chrono::steady_clock::now() >= yield_at_; }
  // Returns true if no other task of the same client and kind was waiting when the running task began.
  [[nodiscard]] bool is_last_task_of_client() const { return is_last_task_of_client_; }
  [[nodiscard]] ClientId new_client_id() { return last_client_id_ = last_client_id_.next(); }

  // Records a stall that lasted from `since` until now. A stall is a time for which consensus could not run:
  // a long iteration, or a timer that fired late.
  void record_stall(std::chrono::steady_clock::time_point since);
  [[nodiscard]] std::chrono::nanoseconds longest_recent_stall();

  // Runs `task` after `delay` on the monotonic clock. For the network thread only.
  void post_after(std::chrono::milliseconds delay, Task task);

  // Runs `task` on the network thread and waits for it to finish. If the loop has stopped, returns without
  // running the task. Must not be called on the network thread, or before start().
  void run_and_wait(Task task);

  // Runs `task` later in this loop iteration, after the ready sockets have been handled and before the loop
  // sleeps. Connections use this to combine the output of many handlers into one write. For the network
  // thread only.
  void defer(Task task) { deferred_tasks_.push_back(std::move(task)); }

  // Runs the tasks that post() has already queued, and then joins the thread. Must not be called on the
  // network thread.
  void stop();

 private:
  struct Wakeup;

  void run_thread();
  void wait_for_wakeup();
  void run_posted_tasks();
  // Returns false if work for clients is queued, in which case the loop must not sleep. Otherwise returns
  // true, and makes the next post_for() wake the loop.
  [[nodiscard]] bool prepare_to_sleep();
  void run_slice(TaskKind kind, std::chrono::microseconds length);
  void run_deferred_tasks();

  std::unique_ptr<boost::asio::io_context> context_;
  std::unique_ptr<Wakeup> wakeup_;
  std::mutex mutex_;  // Guards the next four members.
  std::vector<Task> tasks_;
  std::array<FairQueue<Task>, 2> client_queues_;
  bool may_be_asleep_ = false;
  bool stopped_ = false;
  std::chrono::steady_clock::time_point yield_at_;
  bool is_last_task_of_client_ = false;
  ClientId last_client_id_;
  RecentMaximum stalls_;
  std::vector<Task> deferred_tasks_;
  // Set by the network thread itself. Other threads cannot read `thread_` instead, because that would race
  // with starting and joining the thread.
  std::atomic<std::thread::id> loop_thread_id_;
  std::thread thread_;
};

}  // namespace parley::gateway
