// Parker lets one thread sleep until another thread wakes it or a deadline passes. If wake() is called first,
// the next wait returns at once; several such calls count as one.
//
// A sleep and its wake-up take two system calls together. With a glibc condition variable they take three,
// because glibc marks the mutex as contended after every wait, and unlocking a contended mutex takes a system
// call.
//
// Only one thread may wait. Any thread may call wake().
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace parley::base {

class Parker {
 public:
  // May return early without a wake(), so the caller must check its condition again.
  void wait_until(std::chrono::steady_clock::time_point deadline);
  void wait() { wait_until(std::chrono::steady_clock::time_point::max()); }

  void wake();

 private:
  enum State : std::uint32_t { idle, woken, asleep };

  std::atomic<std::uint32_t> state_{idle};
};

}  // namespace parley::base
