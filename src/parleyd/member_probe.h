// Finds out whether the other members of a stopped node's cluster are running. --recover-alone and --reset
// use the result before they change the data folder.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "parleyd/options.h"
#include "raft/types.h"
#include "wal/file_system.h"

namespace parley::parleyd {

enum class MemberState : std::uint8_t {
  unreachable,    // includes a member whose address is not known
  other_cluster,  // the node at its address has been wiped or belongs to another cluster
  unidentified,   // only its peer port answers, for example because a firewall blocks the client port
  running,
};

struct ProbedMember {
  raft::Member member;
  std::string peer_address;  // empty if it is not known
  MemberState state = MemberState::unreachable;
  // The remaining fields are set only for a running member.
  bool accepts_writes = false;
  bool is_healthy = false;  // it reports no trouble and lacks no files
  std::uint64_t applied = 0;

  [[nodiscard]] bool answers() const { return state >= MemberState::unidentified; }
};

struct ClusterProbe {
  raft::Configuration configuration;  // the newest in this node's log
  raft::Member self;
  bool has_lost_log = false;  // this node cannot vote until it has been rebuilt
  std::uint64_t applied = 0;  // by this node
  std::vector<ProbedMember> others;

  // Whether the cluster works, or would work again once this node is started.
  [[nodiscard]] bool has_majority() const;
  // Returns a member that has everything that the cluster acknowledged, or null.
  [[nodiscard]] const ProbedMember* complete_copy() const;
};

// Reads the members and their addresses from the data folder, and contacts them in parallel. It takes a few
// seconds at most. Returns nothing if the folder has no readable log of this node, or is in use.
[[nodiscard]] std::optional<ClusterProbe> probe_cluster(wal::FileSystem& files, const Options& options);

}  // namespace parley::parleyd
