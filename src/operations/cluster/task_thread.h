// TaskThread runs one Task again and again on a thread of its own. Thread-safe.
#pragma once

#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>

#include "operations/cluster/task.h"

namespace parley::operations {

class TaskThread {
 public:
  // Starts the thread, which calls the task at once. The task must outlive this object. `name` appears in the
  // log and in process listings.
  TaskThread(std::string name, Task& task);
  // Requests a stop, and waits until the task's current call returns.
  ~TaskThread() = default;
  TaskThread(const TaskThread&) = delete;
  TaskThread& operator=(const TaskThread&) = delete;

  // Makes the thread call the task now, instead of waiting until the next call is due. If the task is
  // running, it is called again as soon as it returns.
  void wake();
  // Asks the thread to stop, without waiting for it. Call this on all TaskThreads before destroying any of
  // them, so that their tasks stop in parallel.
  void request_stop() { thread_.request_stop(); }

 private:
  void run(const std::stop_token& stop);

  const std::string name_;
  Task& task_;
  std::mutex mutex_;
  std::condition_variable_any woken_;
  bool is_woken_ = false;
  std::jthread thread_;  // Declared last, so that the thread ends before the other members are destroyed.
};

}  // namespace parley::operations
