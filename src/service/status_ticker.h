// StatusTicker runs periodic callbacks for all WatchStatus streams on one thread. Any thread may add a
// callback. Callbacks run on the ticker's thread and must not block. Internal to src/service.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <thread>

namespace parley::service {

class StatusTicker {
 public:
  StatusTicker();
  ~StatusTicker();
  StatusTicker(const StatusTicker&) = delete;
  StatusTicker& operator=(const StatusTicker&) = delete;

  // Calls `tick` every `interval` until it returns false.
  void add(std::chrono::milliseconds interval, std::move_only_function<bool()> tick);
  // Joins the ticker's thread. No callback runs after this function has returned.
  void stop();

 private:
  struct Entry {
    std::chrono::milliseconds interval;
    std::move_only_function<bool()> tick;
  };
  void run();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::multimap<std::chrono::steady_clock::time_point, Entry> due_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace parley::service
