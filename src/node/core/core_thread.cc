#include "node/core/core_thread.h"

#include <atomic>
#include <thread>
#include <utility>

#include "base/threads/parker.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

class DedicatedCoreThread final : public CoreThread {
 public:
  void start(Iteration iteration) override {
    thread_ = std::jthread([this, iteration = std::move(iteration)](const std::stop_token& token) mutable {
      id_ = std::this_thread::get_id();
      set_thread_name("core");
      while (!token.stop_requested()) {
        parker_.wait_until(iteration());
      }
    });
  }
  void wake() override { parker_.wake(); }
  [[nodiscard]] bool is_current_thread() const override { return id_ == std::this_thread::get_id(); }
  void stop() override {
    thread_.request_stop();
    parker_.wake();
    thread_.join();
  }

 private:
  base::Parker parker_;
  std::atomic<std::thread::id> id_;
  std::jthread thread_;
};

}  // namespace

std::shared_ptr<CoreThread> make_dedicated_core_thread() { return std::make_shared<DedicatedCoreThread>(); }

}  // namespace parley::node
