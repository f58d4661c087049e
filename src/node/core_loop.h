// CoreLoop: the heart of a node: everything that touches the ordered log. Passive: turn() is given all events
// that have arrived, and what time it is; then nothing is left to do until the next event or next_wakeup().
// In each turn all received messages are stepped first, then at most one tick (a tick that comes late counts
// once), then the output is taken. Owned by: the replica. Core thread alone.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "node/address_book.h"
#include "node/admission.h"
#include "node/applier.h"
#include "node/batch_pace.h"
#include "node/call_router.h"
#include "node/cluster_clock.h"
#include "node/common_command.h"
#include "node/core_events.h"
#include "node/founding.h"
#include "node/house_pace.h"
#include "node/leadership_log.h"
#include "node/member_keeper.h"
#include "node/memory_keeper.h"
#include "node/raft_log.h"
#include "node/read_router.h"
#include "node/space_keeper.h"
#include "node/state_comparison.h"
#include "node/state_keeper.h"
#include "node/state_ports.h"
#include "node/write_router.h"

namespace parley::node {

// For the apply thread. In order; within one: another state, entries, reads.
struct ApplyBatch {
  std::optional<StateChange> change;
  std::vector<ApplyItem> items;
  std::vector<ReadyReads> ready;
};
struct CopyState {
  std::uint64_t id = 0;
  std::string file;
};
struct GiveUpState {
  base::Position counted_at;
};
using ApplyWork = std::variant<ApplyBatch, PendingRead, CopyState, GiveUpState>;

// What the core loop does to the rest of the node. None of it blocks.
class CorePorts : public StatePorts {
 public:
  // After all that a turn sends.
  virtual void flush() = 0;
  [[nodiscard]] virtual bool store(raft::StorageBatch& batch) = 0;
  [[nodiscard]] virtual bool fetch(raft::FetchRequest& request) = 0;
  // False, and the batch untouched: the queue is full, offer it again.
  [[nodiscard]] virtual bool apply(ApplyBatch& batch) = 0;
  // Somebody watches at this node: what is committed is to be applied at once.
  [[nodiscard]] virtual bool is_watched() const = 0;
  // Has a peer's call answered, on another thread. False, and the call untouched: too many are under way.
  [[nodiscard]] virtual bool serve_call(const raft::Member& origin, ForwardCall& forward) = 0;
  // Entry 1 is on this node's disk, or was found there. Once.
  virtual void founded(const raft::Founding& founding) = 0;
  // This node is no member any more, for good. Once.
  virtual void removed() = 0;
  // Its log has lost what it had acknowledged, and the others can do without it: it is to start again with an
  // empty folder. Once.
  virtual void begin_anew() = 0;
  // wal::Log::remember. False: not now.
  [[nodiscard]] virtual bool remember(const std::vector<raft::StoredPlace>& places) = 0;
  virtual void set_peers(std::vector<PeerAddresses> peers) = 0;
  // The announced addresses in the state; a NodesKnown event is the answer, if any.
  virtual void ask_nodes() = 0;
  // With the wall time that commands are stamped with, as far as this node knows.
  virtual void publish(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) = 0;
  // What the node's clock says; the core loop itself reads none.
  [[nodiscard]] virtual std::int64_t wall_unix_ms() = 0;
  // Goes on while the machine sleeps: for what is told of how old an answer is.
  [[nodiscard]] virtual BootTime boot_time() = 0;
  // Of the apply thread: Applier::give_up_state. False: not now.
  [[nodiscard]] virtual bool give_up_state(base::Position counted_at) = 0;
  // For a founding, from the OS.
  [[nodiscard]] virtual FoundingSecrets make_secrets() = 0;
};

struct CoreLoopOptions {
  std::vector<ListedNode> listed;
  std::vector<std::string> join;               // addresses of whoever may take this node in
  bool only_joins = false;                     // it founds no cluster, whatever the list says
  std::vector<base::NodeId> former_members{};  // see BootstrapGuard::must_be_empty
  chat::AnnounceNode addresses;                // of this node, to be announced in the log
  std::chrono::milliseconds tick{20};
  WriteLimits writes;
  ReadLimits reads;
  CallLimits calls;
  std::uint32_t priority = 0;
  std::chrono::milliseconds founds_alone_after{0};
  raft::StewardshipLimits stewardship;
  LogRetention retention;
  std::string state_file;                        // as the log names it
  std::vector<raft::StoredPlace> stored_places;  // what the log remembers
  std::uint64_t first_forward_id = 1;  // random in every process: of writes and calls that are forwarded
};

class CoreLoop final : private RaftWorld {
 public:
  // `founding`: entry 1, if the log has it. `last_stamp`: the newest in the log.
  CoreLoop(raft::Core core, std::optional<raft::Founding> founding, chat::Stamp last_stamp,
           CoreLoopOptions options, CorePorts& ports, Admission& admission, const ApplyProgress& progress,
           std::shared_ptr<Places> writes_under_way, SteadyTime now);

  void turn(std::deque<CoreEvent> events, SteadyTime now);
  [[nodiscard]] SteadyTime next_wakeup() const;
  // Answers everything that waits. Nothing may be called after it.
  void stop();

  // For checkers.
  [[nodiscard]] const raft::Core& core() const { return log_.core(); }
  [[nodiscard]] const MemoryKeeper& memory() const { return memory_; }

 private:
  // RaftWorld
  void send(raft::Message message) override;
  [[nodiscard]] bool store(raft::StorageBatch& batch) override;
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override { return ports_.fetch(request); }

  void on(PendingWritePtr& write);
  void on(PendingRead& read);
  void on(PendingCallPtr& call);
  void on(PeerSaid& said);
  void on(HelloHeard& heard);
  void on(LinkUp& up);
  void on(LinkDown& down);
  void on(Refused& refused);
  void on(Persisted& persisted);
  void on(Fetched& fetched);
  void on(GivenBack& given_back);
  static void on(WriteResults& results) { finish(results); }
  void on(CannotApply& cannot);
  void on(NodesKnown& known);
  void on(PendingOrder& order);
  void on(StateCounted& counted) { comparison_.counted(counted.state, now_); }
  void on(StateCopied& copied);
  void on(PieceKept& kept) { state_.on_kept(kept, now_); }
  void on(StatePlaced& placed);
  void on(TakingFailed& failed);
  void on(PrepareStop& prepare);
  void on(SpaceSeen& seen) { room_.saw(std::move(seen)); }
  void on_message(const raft::Member& from, PeerMessage& message);
  void on_raft(const raft::Member& from, const RaftMessage& message);
  [[nodiscard]] bool asks_to_join(const Hello& hello) const;
  void heard_newcomer(const Hello& hello, HeardFrom whom);
  void redial();
  void relay_addresses();
  void mind_room();
  void tell_writes_of_room();
  void look_for_removal();
  void was_removed();
  void on_standing(const raft::Member& from, const Removal& said);
  void ask_to_begin_anew();
  void release_gathered();
  void note_stamps(const std::vector<raft::Entry>& entries);
  void tick();
  void found();
  void founded();
  void take_output();
  void on_status();
  [[nodiscard]] bool may_apply_later() const;
  void offer_work();
  void keep_house();
  [[nodiscard]] bool may_compact() const;
  [[nodiscard]] bool is_tick_due() const;
  void announce();
  void publish_status(bool at_once);
  [[nodiscard]] NodeStatus make_status() const;
  [[nodiscard]] PeerView view_of(const raft::Member& member, bool is_voter, const raft::Status& status) const;
  [[nodiscard]] std::string trouble() const;
  [[nodiscard]] bool is_heard(base::NodeId id) const;

  const CoreLoopOptions options_;
  const raft::Member self_;
  const SteadyTime started_at_;
  CorePorts& ports_;
  Admission& admission_;
  const ApplyProgress& progress_;
  std::shared_ptr<Places> writes_under_way_;
  SteadyTime now_;
  BootTime boot_now_;

  RaftLog log_;
  ClusterClock clock_;
  WriteRouter writes_;
  ReadRouter reads_;
  CallRouter calls_;
  Founder founder_;
  AddressBook addresses_;
  StateKeeper state_;
  MemberKeeper member_keeper_;
  MemoryKeeper memory_;
  SpaceKeeper room_;
  CommonCommand common_command_;
  StateComparison comparison_;
  LeadershipLog leadership_;

  struct GatheredForward {
    raft::Member origin;
    ForwardWrite forward;
  };
  using Gathered = std::variant<PendingWritePtr, GatheredForward>;

  std::deque<Gathered> gathered_;  // in the order of arrival
  BatchPace batch_pace_;
  LogStatus status_;
  std::optional<raft::Founding> founding_;       // entry 1, stored or about to be
  std::vector<PeerAddresses> peers_;             // what the transport was told last
  std::set<base::NodeId> guests_;                // the same
  raft::Configuration members_;                  // what the admission was told last
  std::map<base::NodeId, SteadyTime> heard_at_;  // any message
  std::map<base::NodeId, raft::Member> links_;   // that are up
  ApplyBatch unoffered_;
  bool is_awaited_ = false;  // by a writer: something in it
  SteadyTime offered_at_;
  ApplyTrouble apply_trouble_;
  bool is_stopping_ = false;
  bool is_member_ = false;  // as far as is committed here
  bool is_removed_ = false;
  bool begins_anew_ = false;
  std::optional<LogPlace> housekeeping_;  // the node's own command in the log
  HousePace pace_;
  SteadyTime announced_until_;  // an announcement is under way
  SteadyTime next_plea_;
  SteadyTime next_relay_;
  SteadyTime next_tick_;
  SteadyTime next_announce_;
  SteadyTime next_publish_;
};

}  // namespace parley::node
