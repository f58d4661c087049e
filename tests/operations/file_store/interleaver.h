// Interleaver runs blocking functions as if they were concurrent, in an order that only the seed determines.
// Each function has a thread, but only one thread runs at a time, and it gives way only in pause().
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <random>
#include <thread>
#include <vector>

namespace parley::operations {

class Interleaver {
 public:
  explicit Interleaver(std::uint64_t seed) : random_(seed) {}

  // Returns a number below `limit`.
  [[nodiscard]] std::size_t pick(std::size_t limit) { return random_() % limit; }
  [[nodiscard]] bool one_in(std::size_t count) { return pick(count) == 0; }
  // The number of pauses so far.
  [[nodiscard]] std::uint64_t time() const { return time_; }

  // Returns when all functions have returned.
  void run(const std::vector<std::function<void()>>& functions) {
    actors_.resize(functions.size());
    running_ = 0;
    std::vector<std::jthread> threads;
    for (std::size_t index = 0; index < functions.size(); ++index) {
      threads.emplace_back([this, index, &functions] {
        wait_for_turn(index);
        functions[index]();
        actors_[index].resumes_at = kNever;
        hand_over();
      });
    }
    threads.clear();
    actors_.clear();
  }

  // May let the other functions run. Most pauses are brief, but some are long enough for another function to
  // move all files to the file store or back. Outside run(), a pause only advances the time.
  void pause() {
    ++time_;
    if (!actors_.empty() && one_in(3)) {
      const std::size_t self = running_;
      actors_[self].resumes_at = time_ + pick(one_in(20) ? 400 : 20);
      hand_over();
      wait_for_turn(self);
    }
  }

 private:
  static constexpr std::uint64_t kNever = UINT64_MAX;
  struct Actor {
    std::uint64_t resumes_at = 0;
    std::condition_variable woken;
  };

  void wait_for_turn(std::size_t index) {
    std::unique_lock lock(mutex_);
    actors_[index].woken.wait(lock, [&] { return running_ == index; });
  }

  void hand_over() {
    const std::scoped_lock lock(mutex_);
    for (std::size_t index = 0; index < actors_.size(); ++index) {
      running_ = actors_[index].resumes_at < actors_[running_].resumes_at ? index : running_;
    }
    actors_[running_].woken.notify_one();
  }

  std::mt19937_64 random_;
  std::uint64_t time_ = 0;
  std::mutex mutex_;
  std::size_t running_ = 0;
  std::deque<Actor> actors_;
};

}  // namespace parley::operations
