// Classifies the free space of a node's disks into four levels. The less space is free, the more the node
// restricts what it writes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "wal/file_system.h"

namespace parley::node {

// The levels are ordered from most to least free space. Peers exchange their numeric values.
enum class Space : std::uint8_t {
  plenty,
  scarce,  // The node compacts its log more aggressively.
  little,  // Client writes are refused, except deletions. A node with more space should lead.
  none,    // The remaining space is reserved for votes and for entries in flight.
};

// Returns the amount of free space below which client writes are refused. Up to 64 MiB of entries may still
// be in flight at that point. Half of that fits into the log's preallocated segments. The reserve holds the
// other half, SQLite's WAL and the resulting growth of the state. A small disk reserves an eighth of its
// size.
[[nodiscard]] constexpr std::uint64_t reserve_bytes(const wal::DiskRoom& disk) {
  return std::min<std::uint64_t>(64ULL * 1024 * 1024, disk.size_bytes / 8);
}

// Tracks the level of one disk, with hysteresis. The level improves only when the free space is 1.5 times the
// threshold. Otherwise the writes that the better level allows would at once push the disk back to the worse
// level. Not thread-safe.
class SpaceGauge {
 public:
  Space look(const wal::DiskRoom& disk) {
    const Space without_margin = step(disk.free_bytes, reserve_bytes(disk));
    room_ = std::max(without_margin, std::min(room_, step(disk.free_bytes / 3 * 2, reserve_bytes(disk))));
    return room_;
  }
  [[nodiscard]] Space last() const { return room_; }

 private:
  static Space step(std::uint64_t free_bytes, std::uint64_t reserve_bytes) {
    return free_bytes < reserve_bytes / 4   ? Space::none
           : free_bytes < reserve_bytes     ? Space::little
           : free_bytes < 4 * reserve_bytes ? Space::scarce
                                            : Space::plenty;
  }

  Space room_ = Space::plenty;
};

// The event that reports a node's free space to the core loop.
struct SpaceSeen {
  Space room = Space::plenty;
  std::string what;  // Describes the fuller disk for the operator.
};

}  // namespace parley::node
