// ReadThrottle keeps one session's reads from filling the node's read queue, which is first come, first
// served. It measures how long a session's queries take, and admits only a few milliseconds' worth of them to
// the node at a time. That may be a hundred cheap queries or one expensive query. The other reads wait here
// in order. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "chat/model/types.h"

namespace parley::service {

class ReadThrottle : public std::enable_shared_from_this<ReadThrottle> {
 public:
  // The most reads that may wait for each Key (see below).
  static constexpr std::size_t kMaxWaitingReads = 8'192;

  // A session's stale reads are throttled separately, so that they never queue behind linearizable reads that
  // are waiting for a leader.
  struct Key {
    chat::SessionHash session;
    bool is_stale = false;
    auto operator<=>(const Key&) const = default;
  };

  // The right to have one read queued or running in the node. If a permit is destroyed without release(), the
  // node has dropped the read because it is stopping. The reads that wait behind that read are then dropped
  // too.
  class Permit {
   public:
    Permit(std::shared_ptr<ReadThrottle> throttle, const Key& key)
        : throttle_(std::move(throttle)), key_(key) {}
    ~Permit();
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;

    // Ends the read. If other reads were waiting and may now run, this method starts them on the calling
    // thread. `query_time` is empty if the ended read's query did not run.
    void release(std::optional<std::chrono::nanoseconds> query_time);

   private:
    std::shared_ptr<ReadThrottle> throttle_;
    const Key key_;
  };

  using Start = std::move_only_function<void(const std::shared_ptr<Permit>&)>;
  // Calls `start` now, or when earlier reads have ended. Returns false if too many reads are waiting.
  [[nodiscard]] bool admit(const Key& key, Start start);

 private:
  static constexpr std::size_t kSmallestSweepSize = 1'024;

  struct Reads {
    std::size_t in_node = 0;  // Reads that currently hold a permit.
    std::list<Start> waiting;
    std::chrono::nanoseconds average_query_time = std::chrono::microseconds(250);
    bool is_starting = false;  // True while a thread is inside start_waiting().
  };

  void start_waiting(const Key& key, Reads& reads, std::unique_lock<std::mutex>& lock);
  void forget_idle_sessions();

  std::mutex mutex_;
  std::map<Key, Reads> sessions_;
  std::size_t sweep_at_size_ = kSmallestSweepSize;
};

}  // namespace parley::service
