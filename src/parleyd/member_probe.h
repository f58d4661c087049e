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
  unreachable,  // The member does not respond, or its address is unknown.
  // The node at the member's address has no data of this cluster, and accepts no writes. For example, the
  // node has been wiped.
  without_our_data,
  // The node at the member's address accepts writes for another cluster. An earlier recovery of this chat may
  // have created that cluster. A second recovery would then leave two clusters that accept writes for one
  // chat.
  in_other_writable_cluster,
  // The member responds on its peer port or client port, but its cluster id could not be read from its
  // metrics. For example, a firewall blocks the client port, or the member runs a release before 0.1.3, whose
  // metrics lack the id.
  unidentified,
  running,
};

struct ProbedMember {
  raft::Member member;
  std::string peer_address;  // Empty if unknown.
  MemberState state = MemberState::unreachable;
  // The remaining fields are set only for a running member.
  bool accepts_writes = false;
  bool is_healthy = false;    // The member is ready, reports no problem and has all files.
  std::uint64_t applied = 0;  // The last position that the member has applied.

  [[nodiscard]] bool is_reachable() const { return state >= MemberState::unidentified; }
};

struct ClusterProbe {
  raft::Configuration configuration;  // The newest configuration in this node's log.
  raft::Member self;
  // True if a marker file records that this node's log was rolled back. The node deletes its data at its next
  // start, so it does not count as an available voter.
  bool has_rolled_back_log = false;
  bool has_state = false;     // False if the state is missing, empty or unreadable.
  std::uint64_t applied = 0;  // The last position that this node has applied.
  std::vector<ProbedMember> others;

  // Returns true if the cluster has a majority, or would have one again once this node is started.
  // If the result is true, --recover-alone refuses to run without --force, because a recovery would split the
  // chat between this node and the running members.
  //
  // There is one exception. If this node is the only voter and no other member is reachable, the result is
  // false, although this node would be a majority by itself. Recovery is allowed in that case, because no
  // other node is known to be running this cluster. The caller checks separately for a former member that
  // runs another cluster.
  [[nodiscard]] bool has_majority() const;
  // Returns a member that accepts writes, is healthy and has applied at least as much as this node, or null
  // if there is no such member.
  [[nodiscard]] const ProbedMember* find_complete_copy() const;
};

// Reads the members and their addresses from the data folder, and contacts them in parallel. Each request
// times out after a few seconds. Returns nullopt if the folder has no readable log of this node, or is in
// use.
[[nodiscard]] std::optional<ClusterProbe> probe_cluster(wal::FileSystem& files, const Options& options);

}  // namespace parley::parleyd
