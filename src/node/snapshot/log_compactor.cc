#include "node/snapshot/log_compactor.h"

#include <algorithm>

namespace parley::node {
namespace {

// Compaction by entry count waits until it can delete 1/16 of `keep_entries`, because each compaction costs a
// record and a sync.
constexpr std::uint64_t kStepsPerRetention = 16;
constexpr std::uint64_t kLeastBytes = 32ULL * 1024 * 1024;  // How much log is kept when free space is low.

// Returns the highest index that this node and all reachable peers have stored.
raft::Index slowest(const raft::Core& core) {
  raft::Index least = core.stored_index();
  for (const raft::PeerStatus& peer : core.status().peers) {
    // A peer without a match index has no entries. It will get a snapshot, so it does not hold back
    // compaction.
    if (peer.recently_active && !peer.match.is_none()) {
      least = std::min(least, peer.match);
    }
  }
  return least;
}

}  // namespace

void LogKeeper::room_is(Space room) {
  retention_ = usual_;
  if (room >= Space::scarce) {
    retention_.keep_bytes = std::min(usual_.keep_bytes, kLeastBytes);
    retention_.most_bytes = std::min(usual_.most_bytes, 2 * kLeastBytes);
  }
}

std::optional<raft::Index> LogKeeper::decide(const raft::Core& core, raft::Index synced,
                                             const std::optional<SnapshotGiver::Hold>& given,
                                             const LastBeforeNewest& last_before_newest) const {
  const raft::Index begin = core.compaction().index;
  const std::uint64_t last = core.last_index().value();
  const raft::Index by_size = last_before_newest(retention_.keep_bytes);
  const raft::Index by_count(last > retention_.keep_entries ? last - retention_.keep_entries : 0);
  const raft::Index worthwhile(begin.value() +
                               std::max<std::uint64_t>(1, retention_.keep_entries / kStepsPerRetention));
  if (by_size <= begin && by_count < worthwhile) {
    return std::nullopt;
  }
  raft::Index wanted = std::min(std::max(by_size, by_count), slowest(core));
  wanted = std::min(wanted, core.needed_after_snapshot().value_or(wanted));
  std::uint64_t most_bytes = retention_.most_bytes;
  if (given) {
    // The log may exceed its limit by the snapshot's size. Beyond that, sending a new snapshot is cheaper
    // than sending the entries.
    wanted = std::min(wanted, given->after);
    most_bytes += given->size_bytes;
  }
  wanted = std::min(std::max(wanted, last_before_newest(most_bytes)), synced);
  return wanted > begin ? std::optional(wanted) : std::nullopt;
}

}  // namespace parley::node
