// Classifies the free space of a node's disks into four levels. The less space is free, the more the node
// restricts what it writes. Whether client writes are refused depends on the level that a majority of the
// voters has (see DiskQuota), not on one disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "wal/file_system.h"

namespace parley::node {

// The levels are ordered from most to least free space. Peers send each other the numeric value of a level,
// so the values must not change.
enum class SpaceLevel : std::uint8_t {
  ample,
  low,        // The node compacts its log more aggressively.
  critical,   // Client writes are refused, except deletions. A node with more space should lead.
  exhausted,  // The remaining space is reserved for votes and for entries in flight.
};

// Returns the disk's reserve: the amount of free space below which the level becomes `critical`. It is
// 64 MiB, or an eighth of the disk if that is less.
//
// Up to 64 MiB of entries may still be in flight when the leader starts to refuse writes. Half of that fits
// into the log's preallocated segments. The reserve holds the other half. It also holds SQLite's WAL, and the
// growth of the state when the entries are applied.
[[nodiscard]] constexpr std::uint64_t reserve_bytes(const wal::DiskSpace& disk) {
  return std::min<std::uint64_t>(64ULL * 1024 * 1024, disk.size_bytes / 8);
}

// Tracks the level of one disk, with hysteresis. Each level requires a minimum of free space, but the disk
// returns to a better level only when it has 1.5 times that minimum. Without this margin, the writes that the
// better level allows would at once push the disk back to the worse level. Not thread-safe.
class SpaceGauge {
 public:
  SpaceLevel update(const wal::DiskSpace& disk) {
    const SpaceLevel without_margin = level_for(disk.free_bytes, reserve_bytes(disk));
    level_ =
        std::max(without_margin, std::min(level_, level_for(disk.free_bytes / 3 * 2, reserve_bytes(disk))));
    return level_;
  }
  [[nodiscard]] SpaceLevel level() const { return level_; }
  // Returns how much free space a disk with this reserve needs to recover from the level `critical`.
  [[nodiscard]] static std::uint64_t bytes_to_recover(std::uint64_t reserve_bytes) {
    return reserve_bytes / 2 * 3;
  }

 private:
  static SpaceLevel level_for(std::uint64_t free_bytes, std::uint64_t reserve_bytes) {
    return free_bytes < reserve_bytes / 4   ? SpaceLevel::exhausted
           : free_bytes < reserve_bytes     ? SpaceLevel::critical
           : free_bytes < 4 * reserve_bytes ? SpaceLevel::low
                                            : SpaceLevel::ample;
  }

  SpaceLevel level_ = SpaceLevel::ample;
};

// The event that reports a node's free space to the core loop.
struct SpaceReport {
  SpaceLevel level = SpaceLevel::ample;
  // A message for the operator about whichever of the node's disks has the worse space level.
  std::string description;
};

}  // namespace parley::node
