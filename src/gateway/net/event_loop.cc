#include "gateway/net/event_loop.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <future>
#include <utility>

#include "base/ensure.h"
#include "node/util/thread_name.h"

namespace parley::gateway {
namespace {

// The time limits for the parts of one loop iteration. They keep an iteration short, however many sockets are
// ready and however much work is queued. kTaskSlice is the time after which should_yield() asks one task to
// return.
constexpr std::chrono::microseconds kPollSlice{2'000};
constexpr std::chrono::microseconds kRequestSlice{1'000};
constexpr std::chrono::microseconds kStreamSlice{500};
constexpr std::chrono::microseconds kTaskSlice{500};

}  // namespace

// The eventfd with which other threads wake the loop. Asio's own post() is not used for this, because it
// signals while it holds a lock. If the loop then woke on the same CPU core, it would immediately block on
// that lock.
struct EventLoop::Wakeup {
  boost::asio::posix::stream_descriptor event;
  eventfd_t counter = 0;
};

// The concurrency hint of 1 tells Asio that only one thread runs the context, so Asio takes fewer locks.
EventLoop::EventLoop() : context_(std::make_unique<boost::asio::io_context>(1)) {
  const int event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  base::ensure(event >= 0, "cannot create the event loop's eventfd");
  wakeup_ = std::make_unique<Wakeup>(Wakeup{.event = {*context_, event}});
  wait_for_wakeup();
}

EventLoop::~EventLoop() { stop(); }

void EventLoop::start() {
  thread_ = std::thread([this] { run_thread(); });
}

void EventLoop::post(Task task) {
  {
    const std::scoped_lock lock(mutex_);
    if (stopped_) {
      // Drop the task. Its destructor may post another task, which is safe because `task` is destroyed only
      // after the lock is released.
      return;
    }
    tasks_.push_back(std::move(task));
    if (tasks_.size() > 1) {
      return;
    }
  }
  if (is_loop_thread()) {
    boost::asio::post(*context_, [this] { run_posted_tasks(); });
  } else {
    ::eventfd_write(wakeup_->event.native_handle(), 1);
  }
}

void EventLoop::post_for(ClientId client, TaskKind kind, Task task) {
  bool must_wake = false;
  {
    const std::scoped_lock lock(mutex_);
    if (stopped_) {
      // Drop the task. Its destructor may post another task, which is safe because `task` is destroyed only
      // after the lock is released.
      return;
    }
    client_queues_.at(std::to_underlying(kind)).push(client, std::move(task));
    must_wake = std::exchange(may_be_asleep_, false);
  }
  if (must_wake && !is_loop_thread()) {
    ::eventfd_write(wakeup_->event.native_handle(), 1);
  }
}

void EventLoop::wait_for_wakeup() {
  wakeup_->event.async_read_some(boost::asio::buffer(&wakeup_->counter, sizeof wakeup_->counter),
                                 [this](const boost::system::error_code& error, std::size_t) {
                                   base::ensure(!error, "cannot read the event loop's eventfd");
                                   wait_for_wakeup();
                                   run_posted_tasks();
                                 });
}

void EventLoop::post_after(std::chrono::milliseconds delay, Task task) {
  const auto timer = std::make_shared<boost::asio::steady_timer>(*context_, delay);
  timer->async_wait([timer, task = std::move(task)](const boost::system::error_code& error) mutable {
    if (!error) {
      task();
    }
  });
}

void EventLoop::run_and_wait(Task task) {
  std::promise<void> done;
  const auto finished = done.get_future();
  post([task = std::move(task), done = std::move(done)]() mutable {
    task();
    done.set_value();
  });
  finished.wait();  // Also returns if the task was dropped, because that destroys the promise.
}

void EventLoop::run_posted_tasks() {
  std::vector<Task> tasks;
  {
    const std::scoped_lock lock(mutex_);
    tasks.swap(tasks_);
  }
  for (auto& task : tasks) {
    task();
  }
}

void EventLoop::stop() {
  if (thread_.joinable()) {
    post([this] { context_->stop(); });
    thread_.join();
  }
  std::vector<Task> tasks;
  decltype(client_queues_) client_queues;
  {
    const std::scoped_lock lock(mutex_);
    stopped_ = true;
    client_queues.swap(client_queues_);
    tasks.swap(tasks_);
  }
}

void EventLoop::run_thread() {
  loop_thread_id_ = std::this_thread::get_id();
  node::set_thread_name("gateway");
  while (prepare_to_sleep() ? context_->run_one() > 0 : !context_->stopped()) {
    const auto began = std::chrono::steady_clock::now();
    while (context_->poll_one() > 0 && std::chrono::steady_clock::now() < began + kPollSlice) {
    }
    run_slice(TaskKind::requests, kRequestSlice);
    run_deferred_tasks();
    run_slice(TaskKind::streams, kStreamSlice);
    run_deferred_tasks();
    record_stall(began);
  }
}

bool EventLoop::prepare_to_sleep() {
  const std::scoped_lock lock(mutex_);
  may_be_asleep_ = std::ranges::all_of(client_queues_, &FairQueue<Task>::empty);
  return may_be_asleep_;
}

void EventLoop::run_slice(TaskKind kind, std::chrono::microseconds length) {
  FairQueue<Task>& queue = client_queues_.at(std::to_underlying(kind));
  auto now = std::chrono::steady_clock::now();
  const auto until = now + length;
  std::unique_lock lock(mutex_);
  may_be_asleep_ = false;
  while (now < until && !queue.empty()) {
    Task task = *queue.take();
    is_last_task_of_client_ = !queue.has_jobs_of_running_client();
    lock.unlock();
    const auto began = now;
    yield_at_ = began + kTaskSlice;
    task();
    // Destroy the task before locking again, because its destructor may post another task, and posting takes
    // the lock.
    task = nullptr;
    now = std::chrono::steady_clock::now();
    lock.lock();
    queue.finish(now - began);
  }
}

void EventLoop::record_stall(std::chrono::steady_clock::time_point since) {
  const auto now = std::chrono::steady_clock::now();
  stalls_.record(now - since, now);
}

std::chrono::nanoseconds EventLoop::longest_recent_stall() {
  return stalls_.get(std::chrono::steady_clock::now());
}

void EventLoop::run_deferred_tasks() {
  while (!deferred_tasks_.empty()) {
    for (auto& task : std::exchange(deferred_tasks_, {})) {
      task();
    }
  }
}

}  // namespace parley::gateway
