// FreeSpaceMonitor polls the free space on the disks that hold the node's log and state. It has its own
// thread, so that a measurement that hangs blocks no other work. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "node/api/disk_space_level.h"
#include "wal/file_system.h"

namespace parley::node {

class FreeSpaceMonitor {
 public:
  // Called on the monitor's thread whenever the free space level changes.
  using OnChange = std::move_only_function<void(SpaceReport)>;
  // Returns the size of the free pages inside the state file. Deleting rows does not shrink the file, but
  // SQLite reuses their pages.
  using ReusableBytes = std::function<std::uint64_t()>;

  FreeSpaceMonitor(wal::FileSystem& files, std::string data_folder, ReusableBytes reusable_bytes,
                   OnChange on_change);
  ~FreeSpaceMonitor() { stop(); }
  FreeSpaceMonitor(const FreeSpaceMonitor&) = delete;
  FreeSpaceMonitor& operator=(const FreeSpaceMonitor&) = delete;

  void stop();

  // Returns the free bytes on the log's disk or the state's disk, whichever has fewer. Returns nullopt before
  // the first measurement.
  [[nodiscard]] std::optional<std::uint64_t> free_bytes() const;
  // Returns an error message if writing `more_bytes` to the state's disk would cut into its reserve of free
  // space.
  [[nodiscard]] std::optional<std::string> check_free_space(std::uint64_t more_bytes) const;

 private:
  struct Disk {
    std::string folder;
    SpaceGauge gauge;
    std::atomic<std::uint64_t> free_bytes{UINT64_MAX};
    std::atomic<std::uint64_t> reserve_bytes{0};
  };

  void run(const std::stop_token& stop);
  void poll();
  [[nodiscard]] SpaceLevel poll_state_disk();
  [[nodiscard]] SpaceLevel poll_log_disk();
  [[nodiscard]] static bool record_measurement(Disk& disk, const wal::DiskResult<wal::DiskSpace>& usage);

  wal::FileSystem& files_;
  const ReusableBytes reusable_bytes_;
  OnChange on_change_;
  Disk state_disk_;
  Disk log_disk_;
  SpaceLevel reported_level_ = SpaceLevel::ample;
  std::jthread thread_;
};

}  // namespace parley::node
