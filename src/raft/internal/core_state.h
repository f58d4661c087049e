// CoreState holds all the state of a Core, as plain data. The functions in election_and_pre_vote.h,
// replication.h and linearizable_reads.h implement Raft on top of it. Private to src/raft; diagnostic code
// and the model checker inspect it through Core::machine(). Not thread-safe.
//
// Each role has its own struct in a std::variant, so a follower cannot hold leftover data of a leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <variant>
#include <vector>

#include "raft/config.h"
#include "raft/core.h"
#include "raft/durability.h"
#include "raft/log.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "raft/progress.h"
#include "raft/random.h"
#include "raft/read_index.h"
#include "raft/types.h"

namespace parley::raft {

struct Vote {
  Member voter;
  bool granted = false;
  bool operator==(const Vote&) const = default;
};

struct Follower {
  std::optional<Member> leader;
  // The tick of the last message from the leader. Meaningful only while `leader` is set.
  std::uint64_t last_leader_contact = 0;
  FollowerReads reads;
  bool operator==(const Follower&) const = default;
};

struct PreCandidate {
  std::vector<Vote> votes;
  bool operator==(const PreCandidate&) const = default;
};

struct Candidate {
  std::vector<Vote> votes;
  // True if an operator requested the leadership transfer that started this election (see TimeoutNow).
  bool by_operator = false;
  bool operator==(const Candidate&) const = default;
};

// A leadership transfer in progress.
struct Transfer {
  Member target;
  std::uint64_t started_at = 0;  // The tick at which the transfer began.
  bool by_operator = false;      // True if an operator requested the transfer.
  bool operator==(const Transfer&) const = default;
};

struct Leader {
  // The progress of each other member, sorted by member. A member that this leader has removed stays in the
  // list until its removal is committed.
  std::vector<Progress> peers;
  Index term_start;         // The index of the no-op entry that began this term.
  std::uint64_t round = 0;  // The number of the newest heartbeat round.
  std::uint32_t heartbeat_elapsed = 0;
  std::size_t uncommitted_bytes = 0;  // Counts only entries of this term.
  LeaderReads reads;
  std::optional<Transfer> transfer;
  bool by_operator = false;  // True if an operator chose this node as the leader.
  bool operator==(const Leader&) const = default;
};

// The alternatives are in the same order as the enumerators of Role.
using RoleState = std::variant<Follower, PreCandidate, Candidate, Leader>;

// Tracks the entries that were delivered in Output::committed and that the caller has not applied yet.
struct UnappliedEntries {
  Index applied;
  std::deque<std::size_t> sizes;  // The size of each entry, starting at index applied + 1.
  std::size_t size_bytes = 0;
  [[nodiscard]] Index last_delivered() const { return Index(applied.value() + sizes.size()); }
  bool operator==(const UnappliedEntries&) const = default;
};

// The values whose change sets Output::leadership_changed.
struct LeadershipStatus {
  Role role = Role::follower;
  Term term;
  std::optional<Member> leader;
  bool operator==(const LeadershipStatus&) const = default;
};

struct CoreState {
  CoreState(Config core_config, RecoveredLog recovered, Index applied);

  Config config;
  HardState hard_state;
  HardState handed_hard_state;  // The newest hard state that was put into a StorageBatch.
  Membership membership;
  Log log;
  Durability durability;
  Index commit;
  // The commit index up to which entries may be delivered. It follows `commit`, but stays behind while the
  // current term is not yet stored (docs/consensus.md, C9).
  Index deliverable_commit;
  UnappliedEntries unapplied;
  bool fetching_for_self = false;  // A FetchRequest for the local state machine is outstanding.
  // If a fetch for the local state machine returns no entries, the fetch is not retried before this tick.
  std::uint64_t self_fetch_not_before = 0;
  // True if delivering the entries that were fetched for the local state machine would have exceeded
  // max_unapplied_bytes. No further fetch starts until Core::applied() reports progress.
  bool self_fetch_waits_for_apply = false;
  RoleState role;
  std::uint64_t now = 0;  // The current tick.
  std::uint64_t election_elapsed = 0;
  std::uint64_t election_timeout = 0;  // In ticks. restart_election_timer() draws it at random.
  bool campaign_allowed = true;
  bool may_defer_commit_notice = false;
  Random random;
  std::uint64_t next_read_request_id = 0;    // The id of the next ReadIndexRequest.
  std::optional<CompactionPoint> installed;  // An installed snapshot that the next StorageBatch must record.
  // The leadership status at the time of the last Output, against which the next Output detects a change.
  LeadershipStatus reported_leadership;
  Output output;  // Accumulates until Core::take_output().

  bool operator==(const CoreState&) const = default;

  [[nodiscard]] const Member& self() const { return config.self; }
  [[nodiscard]] Term term() const { return hard_state.term; }
  [[nodiscard]] const Configuration& configuration() const { return membership.current(); }
  // True if the node has entry 1, either in its log or covered by a snapshot (docs/protocol.md, rule 1).
  [[nodiscard]] bool is_bootstrapped() const { return !log.last().is_none(); }
  // Returns nullptr if this node is not the leader.
  [[nodiscard]] Leader* as_leader() { return std::get_if<Leader>(&role); }
  [[nodiscard]] const Leader* as_leader() const { return std::get_if<Leader>(&role); }
  [[nodiscard]] std::optional<Member> known_leader() const;
  [[nodiscard]] LeadershipStatus leadership_status() const;
  // True if the log, the hard state or an installed snapshot has changes that are not in a StorageBatch yet.
  [[nodiscard]] bool needs_batch() const;

  void send(const Member& to, MessageBody body);
  // Holds the message back until all changes made so far are stored.
  void send_once_stored(const Member& to, MessageBody body);
};

// Appends `entry` to the log. If the entry holds a configuration, pass its decoded form as `configuration`,
// which takes effect immediately.
void append_to_log(CoreState& state, Entry entry, std::optional<Configuration> configuration);
// Discards the entries at index `from` and later, which must not be committed.
void truncate_log(CoreState& state, Index from);

// Raises the commit index to `index`, but not beyond the end of the log. Never lowers it.
void commit_up_to(CoreState& state, Index index);
// Raises `deliverable_commit` to the commit index, provided that the current term is stored.
void update_deliverable_commit(CoreState& state);

}  // namespace parley::raft
