#include "base/threads/parker.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>

namespace parley::base {
namespace {

static_assert(std::atomic<std::uint32_t>::is_always_lock_free && sizeof(std::atomic<std::uint32_t>) == 4);

// Sleeps while `word` equals `expected`, at most until `deadline`. FUTEX_WAIT_BITSET takes an absolute time
// on the monotonic clock (see futex(2)). libstdc++'s steady_clock uses the same clock, so the deadline can be
// passed on directly.
void futex_wait(std::atomic<std::uint32_t>& word, std::uint32_t expected,
                std::chrono::steady_clock::time_point deadline) {
  timespec until{};
  const bool has_no_deadline = deadline == std::chrono::steady_clock::time_point::max();
  if (!has_no_deadline) {
    const auto since_boot =
        std::max(deadline.time_since_epoch(), std::chrono::steady_clock::duration::zero());
    const auto seconds = std::chrono::floor<std::chrono::seconds>(since_boot);
    until.tv_sec = seconds.count();
    until.tv_nsec = std::chrono::nanoseconds(since_boot - seconds).count();
  }
  ::syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, expected, has_no_deadline ? nullptr : &until,
            nullptr, FUTEX_BITSET_MATCH_ANY);
}

}  // namespace

void Parker::wait_until(std::chrono::steady_clock::time_point deadline) {
  std::uint32_t before = idle;
  if (state_.compare_exchange_strong(before, asleep, std::memory_order_acquire)) {
    futex_wait(state_, asleep, deadline);
  }
  // Consume the wake-up, if one arrived before or during the wait.
  state_.exchange(idle, std::memory_order_acquire);
}

void Parker::wake() {
  if (state_.exchange(woken, std::memory_order_release) == asleep) {
    ::syscall(SYS_futex, &state_, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
  }
}

}  // namespace parley::base
