// Core implements Raft for one node, without any disk, network, clock or thread of its own. The caller passes
// in messages, ticks and proposals by calling methods. It then calls take_output(), which returns all
// resulting work: messages to send, a batch to store, entries to apply. README.md shows the complete loop.
//
// Core is deterministic: the same calls always produce the same outputs. It is also a value that can be
// copied, compared and hashed. It is not thread-safe.
//
// The interface enforces Raft's durability rules:
//   1. Output::messages may be sent at once. The core holds back every message that depends on a disk write
//      until persisted() reports that write, and then returns the message in a later Output.
//   2. Output::store must be written in the order of the batch numbers. Several batches may be in flight.
//   3. Output::committed holds only entries that are committed *and* stored in this node's own log
//      (docs/protocol.md, rule 3). Apply them in order.
//
// The "lease" that some comments mention protects a working leader from disruptive elections: a node that has
// heard from the leader within the election timeout ignores requests for votes, except those of a leadership
// transfer. Reads never rely on the lease.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "raft/config.h"
#include "raft/message.h"
#include "raft/types.h"

namespace parley::raft {

struct CoreState;

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

// The result of Core::read(). The read is linearizable once the state machine has applied `index`. If `index`
// is empty, the read barrier failed and the caller should retry.
struct ReadReady {
  std::uint64_t read_id = 0;
  std::optional<Index> index;
  bool operator==(const ReadReady&) const = default;
};

// Asks the caller to read entries from the log on disk, starting at `first`, and to pass them to
// Core::fetched(). The core no longer has these entries in memory. `peer` is the member that needs them:
// either a lagging follower, or this node if its own state machine needs them, for example after a restart.
struct FetchRequest {
  Member peer;
  Index first;
  // The limit for the entries' total size. Supply the entry at `first` even if it alone exceeds the limit, or
  // else the core repeats the request forever.
  std::size_t max_size_bytes = 0;
  bool operator==(const FetchRequest&) const = default;
};

// Reports that the leader has compacted entries that this node needs. The caller must fetch a snapshot at
// `point` or later from the member `from`, verify and sync it, and then call Core::install(). The core
// repeats this request for as long as it needs the snapshot.
struct SnapshotWanted {
  Member from;
  CompactionPoint point;
  bool operator==(const SnapshotWanted&) const = default;
};

// The work that the caller must carry out. Only `messages` may be dropped.
struct Output {
  std::vector<Message> messages;      // Send these now.
  std::optional<StorageBatch> store;  // Store this batch, then call persisted().
  std::vector<Entry> committed;       // Apply these in order, then call applied().
  std::vector<ReadReady> reads;
  std::vector<FetchRequest> fetches;
  std::optional<SnapshotWanted> snapshot;
  // True if the role, the term or the known leader has changed since the last Output. See Core::status().
  bool leadership_changed = false;
  [[nodiscard]] bool empty() const;
  bool operator==(const Output&) const = default;
};

// The reason why a proposal was rejected. A rejected proposal has no effect.
enum class ProposeError : std::uint8_t {
  not_leader,    // Forward the proposal to Core::leader().
  overloaded,    // The uncommitted entries would exceed FlowConfig::max_uncommitted_bytes.
  transferring,  // A leadership transfer is in progress.
};

// The reason why a membership change was rejected. A rejected change has no effect.
enum class ChangeError : std::uint8_t {
  not_leader,
  transferring,
  // The leader is new and has not yet committed an entry of its own term. Retry soon.
  term_without_commit,
  // The previous change is not committed yet.
  change_under_way,
  // The configuration is malformed, or cannot follow the current one.
  invalid,
  // Too few of the new voters are active and caught up, so the cluster might never elect a leader again.
  lacks_majority
};
struct ChangeRefusal {
  ChangeError error = ChangeError::invalid;
  std::string why;  // A human-readable explanation.
  bool operator==(const ChangeRefusal&) const = default;
};

// The leader's view of one other member.
struct PeerStatus {
  Member member;
  Index match;                   // The peer has stored the leader's log up to this index.
  bool recently_active = false;  // Within the election timeout, the peer responded or was new to the leader.
  // The peer has entry 1, needs no snapshot, and lacks at most FlowConfig::max_append_entries committed
  // entries.
  bool is_caught_up = false;
  bool operator==(const PeerStatus&) const = default;
};

struct Status {
  Role role = Role::follower;
  Term term;
  std::optional<Member> leader;
  Index commit;
  Index last;    // The last index in the log.
  Index stored;  // The last index that is stored on this node's disk.
  Configuration configuration;
  // The remaining fields are set only on the leader.
  std::vector<PeerStatus> peers;
  bool lease_holds = false;       // A quorum has responded within the election timeout.
  bool term_has_commit = false;   // An entry of the current term is committed, so reads are possible.
  bool change_under_way = false;  // The newest configuration is joint, or not yet committed.
  bool is_transferring = false;   // A leadership transfer is in progress.
  bool leads_by_order = false;    // An operator chose this node as the leader.
};

class Core {
 public:
  // Starts as a follower from the recovered `log`. `applied` is the last index that the state machine has
  // applied, and must be at least the compaction point. Committed entries after `applied` are delivered again
  // in Output::committed. If the log is empty, the core neither votes nor campaigns until it gets entry 1,
  // from bootstrap() or from a leader (docs/protocol.md, rule 1).
  Core(Config config, RecoveredLog log, Index applied);
  Core(const Core& other);
  Core& operator=(const Core& other);
  Core(Core&&) noexcept;
  Core& operator=(Core&&) noexcept;
  ~Core();
  bool operator==(const Core& other) const;
  [[nodiscard]] std::uint64_t hash() const;

  // Bootstraps a new cluster by appending entry 1 to the empty log. The caller must ensure that every member
  // named in `record` either appends the same entry or waits to receive it.
  void bootstrap(const BootstrapRecord& record);

  // Processes a message from a peer.
  //
  // The core drops a message that is addressed to another (id, incarnation). It also drops votes and
  // acknowledgements whose sender is not in the configuration. A node that has lost its log has a new
  // incarnation, which is not in the configuration, so that node does not count towards a quorum. The core
  // does serve vote and append requests from unknown members, because its own configuration may be outdated.
  void step(const Message& message);

  // Advances logical time by one tick, the unit of TimingConfig.
  void tick();

  // Appends a command to the leader's log and returns its index. The entry can still be lost. The command is
  // known to be committed once Output::committed holds an entry that has both the returned index and the term
  // in which propose() was called. All proposals between two calls of take_output() form one batch.
  [[nodiscard]] std::expected<Index, ProposeError> propose(Payload data);

  // Appends an entry without data (EntryKind::no_op), which followers store and acknowledge like any other.
  [[nodiscard]] std::expected<Index, ProposeError> propose_no_op();

  // Starts a membership change by joint consensus (Raft thesis 4.3). Only one change can be in progress.
  // `next` is the final configuration and must not be joint.
  //
  // If next.leaves_joint_by_itself is false, the leader enters a joint configuration. Once that configuration
  // is committed, the caller completes the change by proposing the same `next` again. If the flag is true,
  // the leader completes the change automatically, and skips the joint configuration if at most one voter is
  // added or removed.
  //
  // A change of the voters is rejected unless a majority of all voters in `next` is caught up and has
  // responded within the election timeout. A voter that the change adds may still have an empty log, and a
  // node with an empty log never votes. Without this check, the cluster could therefore become unable to
  // elect a leader.
  [[nodiscard]] std::expected<Index, ChangeRefusal> propose_configuration(const Configuration& next);

  // Requests a read barrier (Raft's ReadIndex) on the leader or on a follower. The result appears in
  // Output::reads under the same id. The barrier fails at once if no leader is known or
  // FlowConfig::max_pending_reads is reached. It fails later if leadership changes before the barrier is
  // confirmed, or if a follower gets no response from the leader within an election timeout.
  void read(std::uint64_t read_id);

  // Reports that this batch and all earlier ones are stored.
  void persisted(std::uint64_t batch_number);

  // Supplies the entries for a FetchRequest. Entries that were overwritten or compacted since the request are
  // ignored. Call this for every request, with an empty vector if the entries are gone.
  void fetched(const FetchRequest& request, std::vector<Entry> entries);

  // Reports that the state machine has applied all entries up to `index`. This lets the core deliver more
  // entries, because FlowConfig::max_unapplied_bytes limits how far Output::committed runs ahead of `index`.
  void applied(Index index);

  // Reports that a snapshot requested by Output::snapshot is verified and synced on this node's disk. `point`
  // is the snapshot's last entry, and may be later than the requested SnapshotWanted::point. The next
  // StorageBatch switches the log to the snapshot, and the core treats all entries up to `point` as applied.
  //
  // Returns false and does nothing if the snapshot is no longer needed, because this node has already
  // committed `point` or has become the leader.
  [[nodiscard]] bool install(const CompactionPoint& point);

  // Discards the log up to `point`, which must already be applied. Call this before deleting the entries from
  // disk, so that the core ignores the result of any fetch of those entries that is still in progress. Peers
  // that need the discarded entries get a snapshot. The caller must ensure that the state machine has synced
  // `point` (docs/protocol.md, rule 7). Does nothing if the log is already compacted up to `point`.
  void compacted(const CompactionPoint& point);
  // On a leader, returns the index of the oldest offered snapshot that a peer may still be fetching. Only
  // peers that responded within the election timeout are considered. A peer that installs this snapshot will
  // then need the entries after that index. Compacting those entries would force the peer to fetch one
  // snapshot after another. The caller decides how long to postpone compaction for such a peer.
  [[nodiscard]] std::optional<Index> needed_after_snapshot() const;

  // Transfers leadership to `target` as soon as it has the whole log (Raft thesis 3.10). The leader rejects
  // proposals meanwhile, and abandons the transfer after an election timeout. Does nothing unless this node
  // is the leader and `target` is another voter. `by_operator` sets Status::leads_by_order on the new leader.
  void transfer_leadership(Member target, bool by_operator = false);

  // Stops leading without changing the term, and disables campaigning until may_campaign(true) is called
  // (docs/protocol.md, rules 11 and 16).
  void step_down();
  // Enables or disables campaigning. A node that may not campaign still votes.
  void may_campaign(bool allowed);

  // If `allowed` is true, followers learn a new commit index from the next append or heartbeat, and not from
  // a separate message. Use this when more proposals are about to follow. A commit that removes a member, or
  // that ends this leader's role as a voter, is always sent at once.
  void may_defer_commit_notice(bool allowed);

  // Starts a pre-vote without waiting for the election timeout. While is_disk_behind() is true, the pre-vote
  // is postponed. Does nothing in any of these cases:
  // - This node is the leader.
  // - This node lacks entry 1.
  // - Campaigning is disabled (see may_campaign()).
  // - This node is a voter neither in its last committed configuration nor in a later one.
  void campaign();
  // Call this when the connection to the leader is known to be dead (docs/protocol.md, rule 10). This
  // follower drops its lease, so it can grant pre-votes to other nodes until it hears from the leader again.
  void forget_leader();

  // Returns all work that has resulted from the calls since the last take_output().
  [[nodiscard]] Output take_output();

  // Returns all of the core's status at once. This copies the configuration, so prefer the accessors below
  // for frequent queries.
  [[nodiscard]] Status status() const;
  [[nodiscard]] Role role() const;
  [[nodiscard]] Term term() const;
  [[nodiscard]] std::optional<Member> leader() const;
  [[nodiscard]] Index commit_index() const;
  [[nodiscard]] Index last_index() const;
  [[nodiscard]] Index stored_index() const;
  // True on a leader if a quorum has responded within the election timeout.
  [[nodiscard]] bool lease_holds() const;
  // True while any change to the log, term or vote is not yet stored. campaign() then only schedules an
  // attempt for the next tick.
  [[nodiscard]] bool is_disk_behind() const;
  // True on a leader that has committed an entry of its own term.
  [[nodiscard]] bool term_has_commit() const;
  // The newest configuration in the log. The reference is valid until the next non-const call.
  [[nodiscard]] const Configuration& configuration() const;
  [[nodiscard]] const Config& config() const;
  // The log begins after this point. The reference is valid until the next non-const call.
  [[nodiscard]] const CompactionPoint& compaction() const;
  // Returns the configuration in effect at `index`. Use it to fill CompactionPoint::configuration.
  [[nodiscard]] const Configuration& configuration_at(Index index) const;
  // Returns true if a committed entry removed `member`, and no later entry has added it again. This does not
  // find removals that have been compacted; Configuration::removed can list those.
  [[nodiscard]] bool log_has_removal_of(const Member& member) const;
  // Returns the term of the entry at `index`, or nullopt if `index` is before the compaction point or beyond
  // the end of the log.
  [[nodiscard]] std::optional<Term> term_at(Index index) const;

  // Exposes the internal state, for diagnostics/invariants.h and diagnostics/describe.h.
  [[nodiscard]] const CoreState& machine() const { return *state_; }

  // Deprecated names from the 0.1 releases (see deprecated.h).
  void found(const BootstrapRecord& record) { bootstrap(record); }
  void commit_news_may_wait(bool allowed) { may_defer_commit_notice(allowed); }

 private:
  std::unique_ptr<CoreState> state_;
};

}  // namespace parley::raft
