// Defines the options and limits with which a Replica is opened.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/limits.h"
#include "node/apply/applier.h"
#include "node/core/core_thread.h"
#include "node/peer/transport.h"
#include "node/requests/write_forwarding.h"
#include "node/snapshot/log_compactor.h"
#include "node/watch/watch_hub.h"
#include "raft/config.h"
#include "raft/policy/membership_policy.h"
#include "wal/log.h"

namespace parley::node {

struct ReplicaLimits {
  // The limit on writes in flight, counting only those that originate at this node. Further writes fail with
  // RESOURCE_EXHAUSTED.
  std::size_t max_writes = 16'384;
  // The limit on reads in flight that were started with ChatNode::read(). Further reads fail with
  // RESOURCE_EXHAUSTED.
  std::size_t max_reads = 16'384;
  // The most peer messages that may be queued for the core thread. Further messages are dropped.
  std::size_t max_peer_messages = 16'384;
  // The limits on the number and on the total size of forwarded calls in progress. A node forwards the admin
  // operations that only the leader can carry out. It forwards other calls only while its own state is
  // unusable. Each limit applies twice: to the calls that this node has forwarded, and, on the leader, to the
  // calls that all other nodes together have forwarded to it.
  std::size_t max_calls = 1024;
  std::size_t max_call_bytes = 32UL * 1024 * 1024;
  std::size_t reader_threads = 2;
  std::chrono::milliseconds no_leader_timeout{base::kNoLeaderTimeout_ms};
  raft::MembershipPolicyLimits membership_policy;
  LogRetention log;
  // The size of SQLite's WAL that triggers a checkpoint. An entry of the Raft log cannot be compacted until a
  // checkpoint has copied the entry's changes into the state's file.
  std::uint64_t checkpoint_wal_size_bytes = 32UL * 1024 * 1024;
  ApplyLimits apply;
  WatchLimits watch;
  // The leader caches this many bytes of its newest entries. If a follower lags by more, the leader reads the
  // entries for it from the disk.
  raft::FlowConfig flow{.max_cached_bytes = 8UL * 1024 * 1024};
};

// Keeps a machine that has belonged to a cluster from bootstrapping another one (docs/protocol.md, rule 1).
// Has no effect on a node whose log has entries.
struct BootstrapGuard {
  // If not empty, the node never bootstraps, and joins the cluster at these peer addresses instead.
  std::vector<std::string> rejoin{};
  // The node bootstraps only after each of these nodes has reported an empty log.
  std::vector<base::NodeId> must_be_empty{};
  // If not empty, the node does not start, and this is the error message. A node that must rejoin after a
  // rollback (DataFolder::must_join) ignores this field.
  std::string refusal{};
  // If true, the node does not start if its data folder has lost its log (LostLog::refuse).
  bool refuses_to_start_after_lost_log = false;
};

struct ReplicaOptions {
  base::NodeId id;
  std::string data_folder;  // Created with mode 0700 if it does not exist.
  // The `--cluster` list. If it is empty, the node never bootstraps, and waits to be added to a cluster.
  std::vector<ListedNode> cluster_list;
  // The peer addresses (HOST:PORT) of one or more nodes of a running cluster. This node asks to join that
  // cluster, unless it already belongs to a cluster.
  std::vector<std::string> join;
  // This address and the next two are the advertised ones, which others connect to.
  std::string peer_address;
  std::string client_address;
  std::string http_address;
  std::uint32_t priority = 0;
  // How long this node waits before it bootstraps, if its log is empty and its `--cluster` list names no
  // other node. The log may be empty because this node has lost its disk, and other nodes may have joined its
  // cluster before that loss. The delay gives those nodes time to reconnect, so that this node rejoins them
  // instead of starting a new cluster.
  std::chrono::milliseconds solo_bootstrap_delay{0};
  BootstrapGuard bootstrap_guard;
  // The number of the newest kind of command that this node supports, as announced in its Hello. Tests lower
  // the number to imitate an older release.
  std::uint32_t newest_command = chat::kNewestCommand;
  std::chrono::milliseconds tick{20};
  raft::TimingConfig timing;  // Measured in ticks.
  ReplicaLimits limits;
  wal::Options log{.recovered_tail_bytes = limits.flow.max_cached_bytes,
                   .min_free_bytes = 16ULL * 1024 * 1024};
  std::string sqlite_vfs;  // If empty, SQLite's default VFS is used.
  // Whether the node keeps a search index. The index ignores `sqlite_vfs` and uses the real disk.
  bool has_search = false;
  std::shared_ptr<CoreThread> core_thread;  // If null, the replica starts a dedicated thread.
  // Returns Unix time in milliseconds. If empty, the system clock is used. Tests set it to control the time.
  std::function<std::int64_t()> wall_clock;
  // Returns the time on a clock that keeps running while the machine is suspended. If empty, boot_now() is
  // used. Tests set it to control the time. It may be called on any thread.
  std::function<BootTime()> boot_clock;
  // Called when the log on disk can no longer be written or read. If this callback is not set, the process
  // exits, which is the only safe reaction in production. A test that runs several nodes in one process sets
  // the callback, so that it can stop just the affected node.
  std::function<void(const std::string& message)> on_fatal;
};

}  // namespace parley::node
