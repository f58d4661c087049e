#include "gateway/core_on_event_loop.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

namespace parley::gateway {
namespace {

// All fields except `loop_` are used only on the network thread. A task that is still queued after the core
// has stopped does nothing, because either this object is gone or `iteration_` is empty.
class CoreOnEventLoop final : public node::CoreThread, public std::enable_shared_from_this<CoreOnEventLoop> {
 public:
  explicit CoreOnEventLoop(std::shared_ptr<EventLoop> loop)
      : loop_(std::move(loop)), timer_(loop_->context()) {}

  void start(Iteration iteration) override {
    loop_->run_and_wait([&] {
      iteration_ = std::move(iteration);
      wake();
    });
  }
  void wake() override {
    if (!is_current_thread()) {
      loop_->post(bind_weak(&CoreOnEventLoop::wake));
    } else if (!std::exchange(is_iteration_scheduled_, true)) {
      loop_->defer(bind_weak(&CoreOnEventLoop::run_iteration));
    }
  }
  [[nodiscard]] bool is_current_thread() const override { return loop_->is_loop_thread(); }
  void stop() override {
    loop_->run_and_wait([this] {
      iteration_ = nullptr;
      timer_.cancel();
    });
  }

 private:
  [[nodiscard]] EventLoop::Task bind_weak(void (CoreOnEventLoop::*method)()) {
    return [weak = weak_from_this(), method] {
      if (const auto self = weak.lock()) {
        (*self.*method)();
      }
    };
  }

  // Runs one iteration of the core loop and sets the timer for the next. A timer that is already set for an
  // earlier time is left alone, because resetting it costs more than an idle iteration.
  void run_iteration() {
    is_iteration_scheduled_ = false;
    if (!iteration_) {
      return;
    }
    const auto next_due_at = iteration_();
    if (next_due_at >= timer_due_at_) {
      return;
    }
    // on_timer() records how long after `timer_due_at_` the timer fired, as a stall of the event loop. A due
    // time that has already passed is replaced by the current time, so that it does not inflate that
    // measurement.
    timer_due_at_ = std::max(next_due_at, std::chrono::steady_clock::now());
    timer_.expires_at(next_due_at);
    timer_.async_wait(
        [on_timer = bind_weak(&CoreOnEventLoop::on_timer)](const boost::system::error_code& error) mutable {
          if (!error) {
            on_timer();
          }
        });
  }
  void on_timer() {
    loop_->record_stall(timer_due_at_);
    timer_due_at_ = node::SteadyTime::max();
    wake();
  }

  const std::shared_ptr<EventLoop> loop_;
  boost::asio::steady_timer timer_;
  node::SteadyTime timer_due_at_ = node::SteadyTime::max();
  Iteration iteration_;
  bool is_iteration_scheduled_ = false;
};

}  // namespace

std::shared_ptr<node::CoreThread> make_core_on_event_loop(std::shared_ptr<EventLoop> loop) {
  return std::make_shared<CoreOnEventLoop>(std::move(loop));
}

}  // namespace parley::gateway
