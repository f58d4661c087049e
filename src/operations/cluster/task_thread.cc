#include "operations/cluster/task_thread.h"

#include <pthread.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <exception>
#include <utility>

namespace parley::operations {
namespace {

// The upper bound keeps the deadline from overflowing if a task asks to wait forever.
constexpr std::chrono::milliseconds kLongestTaskWait = std::chrono::hours(24);
constexpr std::chrono::milliseconds kWaitAfterTaskException = std::chrono::minutes(1);
constexpr std::size_t kMaxThreadNameBytes = 15;

}  // namespace

TaskThread::TaskThread(std::string name, Task& task)
    : name_(std::move(name)), task_(task), thread_([this](const std::stop_token& stop) { run(stop); }) {}

void TaskThread::wake() {
  const std::scoped_lock lock(mutex_);
  is_woken_ = true;
  woken_.notify_one();
}

void TaskThread::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), name_.substr(0, kMaxThreadNameBytes).c_str());
  while (!stop.stop_requested()) {
    std::chrono::milliseconds wait = kWaitAfterTaskException;
    try {
      wait = std::min(task_.run_once(stop), kLongestTaskWait);
    } catch (const std::exception& exception) {
      // Tasks parse what other servers send. A library that throws on such input must not stop the chat.
      spdlog::error("the background task '{}' failed, and runs again in a minute: {}", name_,
                    exception.what());
    }
    std::unique_lock lock(mutex_);
    woken_.wait_for(lock, stop, wait, [this] { return is_woken_; });
    is_woken_ = false;
  }
}

}  // namespace parley::operations
