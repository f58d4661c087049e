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

// These bound one iteration, however many sockets are ready and however much work is queued.
constexpr std::chrono::microseconds kPollSlice{2'000};
constexpr std::chrono::microseconds kRequestSlice{1'000};
constexpr std::chrono::microseconds kStreamSlice{500};
constexpr std::chrono::microseconds kTaskSlice{500};

}  // namespace

// The eventfd with which other threads wake the loop. Asio's own post() signals while it holds a lock. If the
// loop then woke on the same CPU core, it would immediately block on that lock.
struct Loop::Bell {
  boost::asio::posix::stream_descriptor event;
  eventfd_t rings = 0;
};

// The concurrency hint of 1 tells Asio that only one thread runs the context, so Asio takes fewer locks.
Loop::Loop() : context_(std::make_unique<boost::asio::io_context>(1)) {
  const int event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  base::ensure(event >= 0, "a process that begins can open a file");
  bell_ = std::make_unique<Bell>(Bell{.event = {*context_, event}});
  wait_for_bell();
}

Loop::~Loop() { stop(); }

void Loop::start() {
  thread_ = std::thread([this] { serve(); });
}

void Loop::post(Task task) {
  {
    const std::scoped_lock lock(mutex_);
    if (stopped_) {
      return;  // `task` is destroyed after the lock is released.
    }
    tasks_.push_back(std::move(task));
    if (tasks_.size() > 1) {
      return;
    }
  }
  if (on_own_thread()) {
    boost::asio::post(*context_, [this] { run_tasks(); });
  } else {
    ::eventfd_write(bell_->event.native_handle(), 1);
  }
}

void Loop::post_for(ClientId client, Lane lane, Task task) {
  bool must_wake = false;
  {
    const std::scoped_lock lock(mutex_);
    if (stopped_) {
      return;  // `task` is destroyed after the lock is released.
    }
    lanes_.at(std::to_underlying(lane)).push(client, std::move(task));
    must_wake = std::exchange(may_be_asleep_, false);
  }
  if (must_wake && !on_own_thread()) {
    ::eventfd_write(bell_->event.native_handle(), 1);
  }
}

void Loop::wait_for_bell() {
  bell_->event.async_read_some(boost::asio::buffer(&bell_->rings, sizeof bell_->rings),
                               [this](const boost::system::error_code& error, std::size_t) {
                                 base::ensure(!error, "an eventfd can be read");
                                 wait_for_bell();
                                 run_tasks();
                               });
}

void Loop::post_after(std::chrono::milliseconds delay, Task task) {
  const auto timer = std::make_shared<boost::asio::steady_timer>(*context_, delay);
  timer->async_wait([timer, task = std::move(task)](const boost::system::error_code& error) mutable {
    if (!error) {
      task();
    }
  });
}

void Loop::run(Task task) {
  std::promise<void> done;
  const auto over = done.get_future();
  post([task = std::move(task), done = std::move(done)]() mutable {
    task();
    done.set_value();
  });
  over.wait();  // Also returns if the task was dropped, because that destroys the promise.
}

void Loop::run_tasks() {
  std::vector<Task> tasks;
  {
    const std::scoped_lock lock(mutex_);
    tasks.swap(tasks_);
  }
  for (auto& task : tasks) {
    task();
  }
}

void Loop::stop() {
  if (thread_.joinable()) {
    post([this] { context_->stop(); });
    thread_.join();
  }
  std::vector<Task> tasks;
  decltype(lanes_) lanes;
  {
    const std::scoped_lock lock(mutex_);
    stopped_ = true;
    lanes.swap(lanes_);
    tasks.swap(tasks_);
  }
}

void Loop::serve() {
  own_thread_ = std::this_thread::get_id();
  node::name_this_thread("gateway");
  while (prepare_to_sleep() ? context_->run_one() > 0 : !context_->stopped()) {
    const auto began = std::chrono::steady_clock::now();
    while (context_->poll_one() > 0 && std::chrono::steady_clock::now() < began + kPollSlice) {
    }
    run_slice(Lane::requests, kRequestSlice);
    end_turn();
    run_slice(Lane::streams, kStreamSlice);
    end_turn();
    record_stall(began);
  }
}

bool Loop::prepare_to_sleep() {
  const std::scoped_lock lock(mutex_);
  may_be_asleep_ = std::ranges::all_of(lanes_, &FairQueue<Task>::empty);
  return may_be_asleep_;
}

void Loop::run_slice(Lane lane, std::chrono::microseconds length) {
  FairQueue<Task>& queue = lanes_.at(std::to_underlying(lane));
  auto now = std::chrono::steady_clock::now();
  const auto until = now + length;
  std::unique_lock lock(mutex_);
  may_be_asleep_ = false;
  while (now < until && !queue.empty()) {
    Task task = *queue.take();
    lock.unlock();
    const auto began = now;
    yield_at_ = began + kTaskSlice;
    task();
    task = nullptr;  // The task's destructor may post, so the lock must not be held.
    now = std::chrono::steady_clock::now();
    lock.lock();
    queue.finish(now - began);
  }
}

void Loop::record_stall(std::chrono::steady_clock::time_point since) {
  const auto now = std::chrono::steady_clock::now();
  stalls_.record(now - since, now);
}

std::chrono::nanoseconds Loop::longest_recent_stall() {
  return stalls_.get(std::chrono::steady_clock::now());
}

void Loop::end_turn() {
  while (!turn_end_.empty()) {
    for (auto& task : std::exchange(turn_end_, {})) {
      task();
    }
  }
}

}  // namespace parley::gateway
