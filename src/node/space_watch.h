// SpaceWatch: looks how much is free on the disks of a node's log and state, on a thread of its own: where a
// file system hangs, nobody else waits for the answer. Owned by: the replica. Any thread asks.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "node/space.h"
#include "wal/file_system.h"

namespace parley::node {

class SpaceWatch {
 public:
  // Called on this thread: there is more room than before, or less.
  using Seen = std::move_only_function<void(SpaceSeen)>;
  // Of the state's file, free and to be written again: what was deleted leaves it no smaller.
  using Reusable = std::function<std::uint64_t()>;

  SpaceWatch(wal::FileSystem& files, std::string data_folder, Reusable reusable_bytes, Seen seen);
  ~SpaceWatch() { stop(); }
  SpaceWatch(const SpaceWatch&) = delete;
  SpaceWatch& operator=(const SpaceWatch&) = delete;

  void stop();

  // On the fuller disk. Nothing: it was not told.
  [[nodiscard]] std::optional<std::uint64_t> free_bytes() const;
  // Why so much more beside the state would be too much; nothing: there is room.
  [[nodiscard]] std::optional<std::string> why_not(std::uint64_t more_bytes) const;

 private:
  struct Disk {
    std::string folder;
    SpaceGauge gauge;
    std::atomic<std::uint64_t> free_bytes{UINT64_MAX};
    std::atomic<std::uint64_t> reserve_bytes{0};
  };

  void run(const std::stop_token& stop);
  void look();
  [[nodiscard]] Space look_at_state();
  [[nodiscard]] Space look_at_log();
  [[nodiscard]] static bool note(Disk& disk, const wal::DiskResult<wal::DiskRoom>& room);

  wal::FileSystem& files_;
  const Reusable reusable_bytes_;
  Seen seen_;
  Disk state_;
  Disk log_;
  Space told_ = Space::plenty;
  std::mutex mutex_;  // of the wait alone
  std::condition_variable_any stopped_;
  std::jthread thread_;
};

}  // namespace parley::node
