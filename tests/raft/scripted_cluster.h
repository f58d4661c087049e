// ScriptedCluster runs several Raft cores under the control of text commands. Each core has a simulated disk
// that writes only on command, and the simulated network holds every message until a command delivers it.
// After each command, the invariants of each core and of the whole cluster are checked. scripted_cluster.cc
// documents the commands. Not thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "raft/core.h"
#include "script_command.h"
#include "script_disk.h"

namespace parley::raft::testing {

struct ScriptNode {
  Config config;
  ScriptDisk disk;
  std::deque<StorageBatch> writes;  // Batches that were submitted but are not stored yet.
  std::optional<Core> core;         // Empty while the node is crashed.
  std::vector<Entry> applied;       // The state machine's contents. They survive a crash.
  Index applied_index;
  // The state machine's contents before a snapshot install. A crash restores them if the batch that records
  // the install was not stored yet.
  std::optional<std::vector<Entry>> applied_before_install;
  std::optional<SnapshotWanted> snapshot;
  std::vector<FetchRequest> fetches;
  bool holds_fetches = false;
  bool holds_apply = false;
};

class ScriptedCluster {
 public:
  // Runs one line of a script and returns its output. Each violated invariant adds a line with "BROKEN".
  [[nodiscard]] std::string run(const std::string& line);

  [[nodiscard]] const std::map<std::string, ScriptNode>& nodes() const { return nodes_; }

 private:
  using Handler = std::string (ScriptedCluster::*)(const Command&);
  static const std::map<std::string, Handler>& handlers();

  // Commands that create, crash and restart nodes.
  std::string cluster(const Command& command);
  std::string add_node(const Command& command);
  std::string set_log(const Command& command);
  std::string crash(const Command& command);
  std::string restart(const Command& command);
  // Commands that call a core.
  std::string call(const Command& command);
  std::string propose(const Command& command);
  std::string propose_configuration(const Command& command);
  std::string tick(const Command& command);
  std::string compact(const Command& command);
  std::string install(const Command& command);
  std::string fetch(const Command& command);
  // Commands that drive the disks, the state machines and the network.
  std::string output(const Command& command);
  std::string persist(const Command& command);
  std::string report_persisted(const Command& command);
  std::string apply(const Command& command);
  std::string deliver(const Command& command);
  std::string drop(const Command& command);
  std::string reorder(const Command& command);
  std::string duplicate(const Command& command);
  std::string isolate(const Command& command);
  std::string stabilize(const Command& command);
  // Commands that print state.
  std::string show(const Command& command);

  ScriptNode& node(const std::string& word);
  Core& core(const std::string& word);
  std::vector<std::string> names(const Command& command) const;
  std::string take_output(ScriptNode& from);
  std::string take_messages(ScriptNode& from, Output& output);
  static void store(ScriptNode& node);
  void start(ScriptNode& node, std::uint64_t seed) const;
  bool matches(const Message& message, const Command& command) const;
  std::string check_invariants();
  void check_log_matching(const Core& one, const Core& other, std::string& violations) const;

  std::map<std::string, ScriptNode> nodes_;
  std::deque<Message> network_;
  std::set<NodeId> isolated_;
  Config defaults_;
  BootstrapRecord bootstrap_record_;
  std::size_t cached_entries_ = 1000;
  std::map<std::string, Core> previous_cores_;  // A copy of each core after the previous command.
  std::map<Term, Member> leaders_;              // The leader of every term so far.
  // For each (node, read id), the highest index that any node had delivered as committed when the read began.
  // A linearizable read must reach at least this index.
  std::map<std::pair<std::string, std::uint64_t>, Index> reads_;
  std::map<Index, Entry> committed_;  // Every entry that any node has delivered as committed.
  // The violations that the current command has found. run() reports them even if the command is quiet.
  std::string violations_;
};

}  // namespace parley::raft::testing
