#include "node/snapshot/log_compactor.h"

#include <algorithm>

namespace parley::node {
namespace {

// Compaction by entry count waits until it can delete 1/16 of `keep_entries`, because each compaction costs a
// record and a sync.
constexpr std::uint64_t kCompactionsPerRetention = 16;
// When free space is low, LogRetention::keep_bytes is capped at this size, and `max_bytes` at twice this
// size.
constexpr std::uint64_t kLowSpaceRetention_bytes = 32ULL * 1024 * 1024;

// On a leader, returns the highest index that this node and its recently active peers have all stored. Any
// other node tracks no peers, so the result is then the node's own stored index.
raft::Index lowest_match_index(const raft::Core& core) {
  raft::Index lowest = core.stored_index();
  for (const raft::PeerStatus& peer : core.status().peers) {
    // A peer without a match index has acknowledged no entries to this leader. Such a peer is usually new and
    // can get a snapshot, so it does not hold back compaction.
    if (peer.recently_active && !peer.match.is_none()) {
      lowest = std::min(lowest, peer.match);
    }
  }
  return lowest;
}

}  // namespace

void LogCompactor::set_space_level(SpaceLevel level) {
  retention_ = configured_;
  if (level >= SpaceLevel::low) {
    retention_.keep_bytes = std::min(configured_.keep_bytes, kLowSpaceRetention_bytes);
    retention_.max_bytes = std::min(configured_.max_bytes, 2 * kLowSpaceRetention_bytes);
  }
}

std::optional<raft::Index> LogCompactor::choose_compaction_index(
    const raft::Core& core, raft::Index synced, const std::optional<SnapshotSender::LogHold>& snapshot,
    const CompactionLimit& limit_keeping) const {
  const raft::Index compacted = core.compaction().index;
  const std::uint64_t last = core.last_index().value();
  const raft::Index by_size = limit_keeping(retention_.keep_bytes);
  const raft::Index by_count(last > retention_.keep_entries ? last - retention_.keep_entries : 0);
  const raft::Index worthwhile(
      compacted.value() + std::max<std::uint64_t>(1, retention_.keep_entries / kCompactionsPerRetention));
  if (by_size <= compacted && by_count < worthwhile && expired_ <= compacted) {
    return std::nullopt;
  }
  raft::Index target = std::min(std::max({by_size, by_count, expired_}), lowest_match_index(core));
  target = std::min(target, core.needed_after_snapshot().value_or(target));
  std::uint64_t max_bytes = retention_.max_bytes;
  if (snapshot) {
    // The receiver of the outgoing snapshot will need the entries after that snapshot, so keep them. To do
    // so, the log may exceed its limit by the snapshot's size. If the log grows even larger, sending a new
    // snapshot is cheaper than sending the entries.
    target = std::min(target, snapshot->after);
    max_bytes += snapshot->size_bytes;
  }
  target = std::min(std::max({target, limit_keeping(max_bytes), overdue_}), synced);
  return target > compacted ? std::optional(target) : std::nullopt;
}

std::optional<raft::CompactionPoint> compaction_point_at(const raft::Core& core, raft::Index index,
                                                         const raft::BootstrapRecord& bootstrap) {
  const auto term = core.term_at(index);
  // `index` is deliberately not compared with the commit index. The state has applied this entry, so it is
  // committed, even if the core's commit index is still lower after a restart.
  if (index.is_none() || !term) {
    return std::nullopt;
  }
  return raft::CompactionPoint{
      .index = index, .term = *term, .configuration = core.configuration_at(index), .founding = bootstrap};
}

}  // namespace parley::node
