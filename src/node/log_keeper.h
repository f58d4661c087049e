// LogKeeper: how much of the log stays. What is in the state and on its disk need not be there any more (rule
// 7), but a node that was away for a while is best served with the entries that it missed: so the newest ones
// stay, and more of them while somebody is catching up. Passive. Owned by: the core loop. Core thread alone.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "node/snapshot_giver.h"
#include "node/space.h"
#include "raft/core.h"

namespace parley::node {

struct LogRetention {
  std::uint64_t keep_bytes = 160ULL * 1024 * 1024;
  std::uint64_t keep_entries = 1'000'000;
  // While a live member is behind, or gets a snapshot that these entries follow.
  std::uint64_t most_bytes = 384ULL * 1024 * 1024;
};

class LogKeeper {
 public:
  // The last entry before the newest segments of so many bytes.
  using LastBeforeNewest = std::function<raft::Index(std::uint64_t size_bytes)>;

  explicit LogKeeper(LogRetention retention) : usual_(retention), retention_(retention) {}

  // Of this node's disks.
  void room_is(Space room);

  // Up to where the log may go now; nothing: too little to be worth it. `synced`: what the state has on its
  // disk. `given`: a snapshot for others, which the log must follow.
  [[nodiscard]] std::optional<raft::Index> decide(const raft::Core& core, raft::Index synced,
                                                  const std::optional<SnapshotGiver::Hold>& given,
                                                  const LastBeforeNewest& last_before_newest) const;

 private:
  const LogRetention usual_;
  LogRetention retention_;
};

}  // namespace parley::node
