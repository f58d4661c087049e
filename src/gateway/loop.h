// Loop: the one thread of all connections, with Asio's event loop on it. Other threads only post: many tasks
// that come together cost one wake-up. Owned by: the program, shared with what is under way. Any thread
// posts.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "service/service.h"

namespace boost::asio {
class io_context;  // NOLINT(readability-identifier-naming): Asio's name
}

namespace parley::gateway {

class Loop : public service::Executor {
 public:
  using Task = std::move_only_function<void()>;

  Loop();
  ~Loop() override;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  [[nodiscard]] boost::asio::io_context& context() const { return *context_; }
  void start();
  [[nodiscard]] bool on_own_thread() const { return own_thread_ == std::this_thread::get_id(); }

  // In order. Dropped, and destroyed at once, when the loop has stopped.
  void post(Task task) override;

  // As post(), after a while, by the monotonic clock. The loop's thread alone.
  void post_after(std::chrono::milliseconds delay, Task task);

  // Runs it on the loop's thread and waits for that; not at all if the loop has stopped. Not from the loop's
  // thread, nor before start().
  void run(Task task);

  // When all that is ready now has been looked at, and before anything is waited for: so what many have to
  // say on one connection leaves together. The loop's thread alone.
  void at_end_of_turn(Task task) { turn_end_.push_back(std::move(task)); }

  // Runs what was posted before, and ends the thread. Not from the loop's thread.
  void stop();

 private:
  struct Bell;

  void serve();
  void wait_for_bell();
  void run_tasks();
  void end_turn();

  std::unique_ptr<boost::asio::io_context> context_;
  std::unique_ptr<Bell> bell_;
  std::mutex mutex_;
  std::vector<Task> tasks_;
  bool stopped_ = false;
  std::vector<Task> turn_end_;
  std::atomic<std::thread::id> own_thread_;  // told by itself: others ask while it is started and joined
  std::thread thread_;
};

}  // namespace parley::gateway
