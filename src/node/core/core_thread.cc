#include "node/core/core_thread.h"

#include <atomic>
#include <thread>
#include <utility>

#include "base/threads/parker.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

class OwnCoreThread final : public CoreThread {
 public:
  void begin(Turn turn) override {
    thread_ = std::jthread([this, turn = std::move(turn)](const std::stop_token& stop) mutable {
      id_ = std::this_thread::get_id();
      name_this_thread("core");
      while (!stop.stop_requested()) {
        parker_.wait_until(turn());
      }
    });
  }
  void wake() override { parker_.wake(); }
  [[nodiscard]] bool is_this_thread() const override { return id_ == std::this_thread::get_id(); }
  void end() override {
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

std::shared_ptr<CoreThread> make_own_core_thread() { return std::make_shared<OwnCoreThread>(); }

}  // namespace parley::node
