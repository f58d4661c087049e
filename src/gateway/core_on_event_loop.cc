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
class CoreOnLoop final : public node::CoreThread, public std::enable_shared_from_this<CoreOnLoop> {
 public:
  explicit CoreOnLoop(std::shared_ptr<Loop> loop) : loop_(std::move(loop)), timer_(loop_->context()) {}

  void begin(Turn turn) override {
    loop_->run([&] {
      turn_ = std::move(turn);
      wake();
    });
  }
  void wake() override {
    if (!is_this_thread()) {
      loop_->post(if_alive(&CoreOnLoop::wake));
    } else if (!std::exchange(is_awake_, true)) {
      loop_->at_end_of_turn(if_alive(&CoreOnLoop::take_turn));
    }
  }
  [[nodiscard]] bool is_this_thread() const override { return loop_->on_own_thread(); }
  void end() override {
    loop_->run([this] {
      turn_ = nullptr;
      timer_.cancel();
    });
  }

 private:
  [[nodiscard]] Loop::Task if_alive(void (CoreOnLoop::*step)()) {
    return [weak = weak_from_this(), step] {
      if (const auto self = weak.lock()) {
        (*self.*step)();
      }
    };
  }

  // Runs one iteration of the core loop and sets the timer for the next. A timer that is already set for an
  // earlier time is left alone, because resetting it costs more than an idle iteration.
  void take_turn() {
    is_awake_ = false;
    if (!turn_) {
      return;
    }
    const auto next = turn_();
    if (next >= rings_at_) {
      return;
    }
    // Clamped to now, so that a due time that has already passed is not recorded as a stall.
    rings_at_ = std::max(next, std::chrono::steady_clock::now());
    timer_.expires_at(next);
    timer_.async_wait([ring = if_alive(&CoreOnLoop::ring)](const boost::system::error_code& error) mutable {
      if (!error) {
        ring();
      }
    });
  }
  void ring() {
    loop_->record_stall(rings_at_);
    rings_at_ = node::SteadyTime::max();
    wake();
  }

  const std::shared_ptr<Loop> loop_;
  boost::asio::steady_timer timer_;
  node::SteadyTime rings_at_ = node::SteadyTime::max();
  Turn turn_;
  bool is_awake_ = false;
};

}  // namespace

std::shared_ptr<node::CoreThread> core_on_loop(std::shared_ptr<Loop> loop) {
  return std::make_shared<CoreOnLoop>(std::move(loop));
}

}  // namespace parley::gateway
