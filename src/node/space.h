// Space: how much is free on the disks that a node writes to, in steps that each ask for something else.
// Owned by: nobody, values. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "wal/file_system.h"

namespace parley::node {

// The order is that of need; peers tell it by its number.
enum class Space : std::uint8_t {
  plenty,
  scarce,  // the log keeps no more than it must
  little,  // no new writes of clients, but what frees room; another node leads, if it has more
  none,    // what is left is for votes, and for what is on its way
};

// What is on its way when writes end must still find its place: up to 64 MiB of entries. Half of it does in
// the segments that the log has made ahead; the rest, SQLite's write-ahead log and what that brings into the
// state take this. Of a small disk it is an eighth.
[[nodiscard]] constexpr std::uint64_t reserve_bytes(const wal::DiskRoom& disk) {
  return std::min<std::uint64_t>(64ULL * 1024 * 1024, disk.size_bytes / 8);
}

// The step that a disk is on. Back up it goes only with half as much again, or the writes that it lets in
// would end it at once. Passive. Owned by: whoever looks at the disk.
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

// News for the core loop.
struct SpaceSeen {
  Space room = Space::plenty;
  std::string what;  // for people, of the fuller disk
};

}  // namespace parley::node
