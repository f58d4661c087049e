// Mailbox is a queue of tasks that other threads post to the main thread. Its file descriptor is readable
// while tasks are queued, so the main thread can poll it together with the terminal.
//
// post() is thread-safe. Call run_all() only on the main thread.
#pragma once

#include <functional>
#include <mutex>
#include <vector>

namespace parley::cli {

class Mailbox {
 public:
  using Work = std::function<void()>;

  Mailbox();
  ~Mailbox();
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  [[nodiscard]] int fd() const { return fd_; }
  // Queues `work`. After close(), drops it instead.
  void post(Work work);
  // Runs all queued tasks in the order in which they were posted.
  void run_all();
  void close();

 private:
  int fd_;
  std::mutex mutex_;
  std::vector<Work> work_;
  bool closed_ = false;
};

}  // namespace parley::cli
