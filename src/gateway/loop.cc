#include "gateway/loop.h"

#include <sys/eventfd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <future>
#include <utility>

#include "base/ensure.h"
#include "node/thread_name.h"

namespace parley::gateway {
namespace {

// Then the core has its turn, and what is to be said is sent, however many sockets are ready.
constexpr std::chrono::milliseconds kLongestTurn{3};

}  // namespace

// How other threads wake the loop. Asio's own way does that with a lock held, which the loop, woken on the
// same core, would at once have to wait for.
struct Loop::Bell {
  boost::asio::posix::stream_descriptor event;
  eventfd_t rings = 0;
};

// One thread runs it: Asio then needs fewer locks.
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
      return;  // `task` is destroyed by the caller, without the lock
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
  over.wait();  // also for one that was dropped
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
  {
    const std::scoped_lock lock(mutex_);
    stopped_ = true;
    tasks.swap(tasks_);
  }
}

void Loop::serve() {
  own_thread_ = std::this_thread::get_id();
  node::name_this_thread("gateway");
  while (context_->run_one() > 0) {
    const auto until = std::chrono::steady_clock::now() + kLongestTurn;
    while (context_->poll_one() > 0 && std::chrono::steady_clock::now() < until) {
    }
    end_turn();
  }
}

void Loop::end_turn() {
  while (!turn_end_.empty()) {
    for (auto& task : std::exchange(turn_end_, {})) {
      task();
    }
  }
}

}  // namespace parley::gateway
