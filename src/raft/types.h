// The value types of the Raft library: terms, members, configurations, log entries, the batches that are
// written to disk, and the log that is recovered from disk after a restart.
//
// Throughout src/raft, "stored" means synced to this node's disk, "Raft thesis" is Diego Ongaro's "Consensus:
// Bridging Theory and Practice", and "rule N" refers to docs/protocol.md.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/payload.h"
#include "base/strong_id.h"
#include "raft/deprecated.h"

namespace parley::raft {

using base::Incarnation;
using base::NodeId;
using base::Payload;

using Term = base::StrongId<struct TermTag>;
// The index of a log entry. The first entry has index 1. The chat layer calls the same number a position.
using Index = base::Position;

// One incarnation of a node. A node that has lost its log comes back with a new incarnation, and so counts as
// a different member (docs/protocol.md, rule 2).
struct Member {
  NodeId id;
  Incarnation incarnation;
  auto operator<=>(const Member&) const = default;
};

// The voters and learners of a cluster. A configuration takes effect on a node as soon as it is appended to
// that node's log, whether or not it is committed.
//
// A configuration is joint while `outgoing_voters` is not empty (Raft thesis 4.3). Every decision then needs
// a majority of `voters` (the incoming half) and a majority of `outgoing_voters` (the outgoing half). Each
// list except `removed` is sorted by id and has no id twice. No id is in more than one of `voters`,
// `learners` and `next_learners`. No member of `learners` votes in either half.
struct Configuration {
  std::vector<Member> voters;
  std::vector<Member> outgoing_voters;
  std::vector<Member> learners;
  // Outgoing voters that become learners when the cluster leaves the joint configuration.
  std::vector<Member> next_learners;
  // If true, the leader leaves the joint configuration automatically once it is committed.
  bool leaves_joint_by_itself = false;
  // The most recently removed members, oldest first, including members that will be gone once the cluster
  // leaves the joint configuration. Core and MembershipPolicy neither update nor enforce this list. To keep
  // these incarnations from rejoining, the caller must call remember_removed() before it proposes a
  // configuration, and must check the list before it admits a node.
  std::vector<Member> removed{};
  bool operator==(const Configuration&) const = default;
};

enum class EntryKind : std::uint8_t {
  founding = 1,  // Entry 1 of every log. Holds an encoded BootstrapRecord.
  // Holds no data. A leader appends one at the start of its term. It also appends one when its own disk is
  // slow, to measure how fast the followers' disks are.
  no_op = 2,
  configuration = 3,  // Holds an encoded Configuration.
  command = 4,        // Holds bytes that only the state machine interprets.
};

struct Entry {
  Index index;
  Term term;
  EntryKind kind = EntryKind::command;
  Payload data;
  bool operator==(const Entry&) const = default;
};

// The content of entry 1, which the nodes agree on when they bootstrap a cluster (docs/protocol.md, rule 1).
struct BootstrapRecord {
  Configuration configuration;
  base::ClusterId cluster_id;
  std::string state_seed;  // 32 random bytes from which the state machine derives keys that all nodes share.
  bool operator==(const BootstrapRecord&) const = default;
};

// The current term and vote. Both must be stored before the node requests or grants a vote, or acknowledges
// entries (Raft thesis 3.8).
struct HardState {
  Term term;
  std::optional<Member> voted_for;
  bool operator==(const HardState&) const = default;
};

// The metadata of a snapshot. The state machine has synced the effects of all entries up to `index`, so the
// log may begin after that index. This struct keeps the other information that Raft needs from the discarded
// entries. Index 0 means that nothing has been compacted.
struct CompactionPoint {
  Index index;
  Term term;
  Configuration configuration{};  // The configuration in effect at `index`.
  BootstrapRecord founding{};     // The content of entry 1.
  // The name of the state file in this node's data folder. Empty for the node's first state file.
  std::string state_file{};
  bool operator==(const CompactionPoint&) const = default;
};

// One unit of work for the disk. Batches must be stored in the order of their numbers.
struct StorageBatch {
  // Counts from 1 in each new Core. Pass it to Core::persisted() when the batch is stored.
  std::uint64_t number = 0;
  std::optional<HardState> hard_state;
  // If set, the log must make this snapshot its new compaction point before it stores `entries`
  // (docs/protocol.md, rule 8). The snapshot's file is already synced. If the log has an entry with the
  // snapshot's last index and term, the part of the log after that entry is kept. Otherwise the whole log is
  // discarded.
  std::optional<CompactionPoint> installed;
  // The entries to append. If the log already has an entry at the index of `entries.front()`, that old entry
  // and all later ones are discarded first.
  std::vector<Entry> entries;
  bool operator==(const StorageBatch&) const = default;
};

// A run of consecutive entries that have the same term. The run extends from `first` to the start of the next
// run.
struct TermRun {
  Index first;
  Term term;
  bool operator==(const TermRun&) const = default;
};

// A decoded configuration, and the index of the log entry that holds it. That entry is either a configuration
// entry or entry 1, which holds the cluster's first configuration.
struct ConfigurationAt {
  Index index;
  Configuration configuration;
  bool operator==(const ConfigurationAt&) const = default;
};

// The log as it was read from disk, from which a Core starts. Only the newest entries need to be in memory,
// however long the log is. The core asks for older entries with a FetchRequest.
struct RecoveredLog {
  HardState hard_state;
  CompactionPoint compaction;
  Index last;                                   // The last index, or compaction.index if the log is empty.
  std::vector<TermRun> terms;                   // Covers every entry after the compaction point.
  std::vector<ConfigurationAt> configurations;  // All configurations after the compaction point.
  // The newest entries, without gaps and ending at `last`. Older entries may be left out.
  std::vector<Entry> entries;
  bool operator==(const RecoveredLog&) const = default;
};

}  // namespace parley::raft
