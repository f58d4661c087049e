// Replica: one node: the log on disk, raft, the state machine, and the threads that join them
// (docs/architecture.md). Owned by: the program. open, stop: one thread; the rest is ChatNode's.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/limits.h"
#include "node/applier.h"
#include "node/chat_node.h"
#include "node/core_thread.h"
#include "node/log_keeper.h"
#include "node/transport.h"
#include "node/watch_hub.h"
#include "node/write_router.h"
#include "raft/config.h"
#include "raft/stewardship.h"
#include "wal/log.h"

namespace parley::node {

struct ReplicaLimits {
  std::size_t max_writes = 16'384;         // of clients of this node, under way; beyond: RESOURCE_EXHAUSTED
  std::size_t max_reads = 16'384;          // the same
  std::size_t max_peer_messages = 16'384;  // that wait for the core thread; beyond: dropped
  // Calls that go to the leader because this node's state cannot be used; and, at the leader, those of all
  // other nodes.
  std::size_t max_calls = 1024;
  std::size_t max_call_bytes = 32UL * 1024 * 1024;
  std::size_t reader_threads = 2;
  std::chrono::milliseconds no_leader_answer{base::kNoLeaderAnswer_ms};
  raft::StewardshipLimits stewardship;
  LogRetention log;
  std::uint64_t checkpoint_wal_size_bytes = 32UL * 1024 * 1024;  // of the state; what is not in a checkpoint
                                                                 // stays in the log
  ApplyLimits apply;
  WatchLimits watch;
  raft::FlowConfig flow{.max_cached_bytes = 8UL * 1024 * 1024};  // who lags more is served from the disk
};

// Keeps a machine that has belonged to a cluster from bootstrapping another one (docs/protocol.md, rule 1).
// Has no effect on a node whose log has entries.
struct BootstrapGuard {
  // If not empty, the node never bootstraps, and joins the cluster at these peer addresses instead.
  std::vector<std::string> rejoin{};
  // The node bootstraps only after each of these nodes has reported an empty log.
  std::vector<base::NodeId> must_be_empty{};
  // If not empty, the node does not start, and this is the error message.
  std::string refusal{};
};

struct ReplicaOptions {
  base::NodeId id;
  std::string data_folder;           // made with mode 0700 if missing
  std::vector<ListedNode> founders;  // the `--cluster` list; empty: founds nothing, waits to be taken in
  // HOST:PORT of nodes of a running cluster, whoever they are, that are asked to take this one in. Nothing to
  // a node that has state.
  std::vector<std::string> join;
  std::string peer_address;  // as others reach this node: the advertised ones
  std::string client_address;
  std::string http_address;
  std::uint32_t priority = 0;
  // A node that is listed alone and has no log listens for so long before it founds a cluster: others may
  // have joined it before it lost its disk, and dial it still.
  std::chrono::milliseconds founds_alone_after{0};
  BootstrapGuard bootstrap_guard;
  std::uint32_t newest_command = chat::kNewestCommand;  // that it says it knows; tests play an older release
  std::chrono::milliseconds tick{20};
  raft::TimingConfig timing;  // in ticks
  ReplicaLimits limits;
  wal::Options log{.recovered_tail_bytes = limits.flow.max_cached_bytes,
                   .left_free_bytes = 16ULL * 1024 * 1024};
  std::string sqlite_vfs;                   // empty: the default one
  bool has_search = false;                  // its index is on the real disk, whatever the VFS
  std::shared_ptr<CoreThread> core_thread;  // none: one of its own
  // Empty: the system's clock. Tests move it.
  std::function<std::int64_t()> wall_clock;
  // Empty: the clock that goes on while the machine sleeps. Tests move it. Called on any thread.
  std::function<BootTime()> boot_clock;
  // The log on disk can no longer be written or read. Empty: the process is stopped, as it must be; a test
  // that runs several nodes in one process stops this node alone.
  std::function<void(const std::string& what)> on_fatal;
};

class Replica : public ChatNode {
 public:
  // Recovers the log and the state, and starts. `files` and `transport` must outlive it. The error says why
  // this node cannot start, for people. A state that cannot be opened is none (rule 16): the node starts, and
  // says so in status().
  [[nodiscard]] static std::expected<std::unique_ptr<Replica>, std::string> open(ReplicaOptions options,
                                                                                 wal::FileSystem& files,
                                                                                 Transport& transport);
  // As kill().
  ~Replica() override = default;

  // Hands leadership over, answers what waits, seals the log, commits and checkpoints the state. Takes well
  // under two seconds.
  virtual void stop() = 0;
  // As if the process had died, except that whoever waits is told (unknown): nothing is sealed, committed or
  // flushed.
  virtual void kill() = 0;
};

}  // namespace parley::node
