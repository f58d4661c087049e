// Applier: runs committed entries on the state machine, in order, and nothing else does (docs/protocol.md,
// rule 3). The result of a write goes out when it is decided; the transaction is committed later:
// when a read needs it, or after some time or entries. An error of the disk or of SQLite stops applying on
// this node: whoever waits is given back to find another leader, and the state is opened again now and then
// and brought up to date from the log. Passive. Owned by: the apply thread, which alone touches it.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chat/state_machine.h"
#include "node/freshness.h"
#include "node/pending.h"
#include "node/snapshot_job.h"
#include "node/state_file.h"

namespace parley::node {

struct ApplyLimits {
  // The longest that a transaction stays open if nobody reads. Each page is written once in it: with short
  // ones, that is half of the time of a send.
  std::chrono::milliseconds commit_after{1000};
  std::uint64_t commit_entries = 16'384;         // the most entries in one
  std::chrono::milliseconds reopen_after{1000};  // of a state that failed
};

// What other threads look at. Any thread.
struct ApplyProgress {
  std::atomic<std::uint64_t> applied{0};  // executed
  // Readable. Never falls: a state that is made again answers nobody before it has come as far, since what
  // Freshness says was learnt of this position.
  std::atomic<std::uint64_t> committed{0};
  // On the state's disk, whatever happens: what the log need not have (rule 7).
  std::atomic<std::uint64_t> synced{0};
  // Of the last stamp: a state that came from another node may be ahead of every entry that the core has
  // seen.
  std::atomic<std::int64_t> cluster_time_ms{0};
  std::atomic<std::int64_t> wall_unix_ms{0};
  std::atomic<chat::StateFormat> format{chat::StateFormat::first};
  std::atomic<bool> has_sweep_work{false};
  std::atomic<std::int64_t> next_expiry_ms{INT64_MAX};  // of cluster time
  std::atomic<std::uint64_t> reusable_bytes{0};  // of the state's file: what was deleted leaves it as large
};

// Another node's state takes the place of this one's. It is in `file`, and has applied `position` or more.
struct StateChange {
  std::string file;
  base::Position position;
};

// Why a node cannot apply.
struct ApplyTrouble {
  std::string why;           // empty: it can (again)
  bool needs_state = false;  // what it has cannot be mended from the log: another node's is wanted
  bool is_given_up = false;  // and what it has is kept, for people to look at
  bool operator==(const ApplyTrouble&) const = default;
};

// Where the applier's effects go. Called on the apply thread.
class ApplyOutlet {
 public:
  virtual ~ApplyOutlet() = default;
  // Of this node's clients, all in one hand-over.
  virtual void answer(WriteResults results) = 0;
  virtual void reply(const RemoteWriter& writer, chat::CommandResult result) = 0;
  // After several replies: they may leave together.
  virtual void replied() = 0;
  // Their entries are in the log, but this node cannot run them.
  virtual void give_back(std::vector<PendingWritePtr> writes, std::vector<RemoteWriter> remote) = 0;
  // In order of position, each position once in the life of this process.
  virtual void publish(base::Position applied, std::vector<chat::SharedEvent> events) = 0;
  // The state has run everything up to `applied` in an earlier life; its events will not be published.
  virtual void skip_to(base::Position applied) = 0;
  virtual void read(PendingRead read) = 0;
  virtual void cannot_apply(const ApplyTrouble& trouble) = 0;
  // Of copy_state().
  virtual void copied(const StateCopied& copy) = 0;
  // As StatePorts has it.
  [[nodiscard]] virtual std::optional<std::string> lacks_room(std::uint64_t /*more_bytes*/) const {
    return std::nullopt;
  }
  // The state may name other blobs than before `position`.
  virtual void blobs_changed(base::Position /*position*/) {}
  // What it has as of an entry at which all nodes compare.
  virtual void counted(const chat::CountedState& state) = 0;
  // Stored entries from `first` on, as many as run in a moment; an error says why not. For bringing a
  // reopened state up to date.
  [[nodiscard]] virtual std::expected<std::vector<raft::Entry>, std::string> read_log(
      base::Position first) = 0;
  // The log's cluster. None: not founded yet.
  [[nodiscard]] virtual base::ClusterId cluster_id() const = 0;
};

class Applier {
 public:
  // `received`: the position after which entries will come. `state`: nothing if it could not be opened
  // (`why`).
  Applier(std::unique_ptr<chat::StateMachine> state, const std::string& why, StateFile& file,
          ApplyLimits limits, base::Position received, ApplyOutlet& outlet, ApplyProgress& progress,
          Freshness& freshness, SteadyTime now);

  void apply(std::vector<ApplyItem> items, SteadyTime now);
  // The log has switched to it: what comes next follows `change.position`.
  void change_state(const StateChange& change, SteadyTime now);
  // Into a new file, beside the work, in steps between commits.
  void copy_state(std::uint64_t id, const std::string& file, SteadyTime now);
  // It was told by counted(), and is wrong: another node's is needed, and nobody reads this one any more.
  void give_up_state(base::Position counted_at, SteadyTime now);
  void serve(ReadyReads reads, SteadyTime now);
  void serve_stale(PendingRead read, SteadyTime now);
  // When idle() wants to be called at the latest.
  [[nodiscard]] SteadyTime next_wakeup(SteadyTime now) const;
  // Serves reads that have become possible, commits and checkpoints what is due, opens a failed state again
  // and brings it up to date, one portion of the log with each call.
  void idle(SteadyTime now);
  // Commits and checkpoints; reads that still wait are failed.
  void stop();
  // As if the process had died: what is not committed is lost to this state, and will come from the log
  // again.
  void abandon();

 private:
  static constexpr std::chrono::milliseconds kCommitWhileCopying{50};

  [[nodiscard]] bool apply_one(ApplyItem& item);
  // A copy goes on between commits.
  [[nodiscard]] std::chrono::milliseconds commit_after() const {
    return copying_ ? std::min(limits_.commit_after, kCommitWhileCopying) : limits_.commit_after;
  }
  void publish_events();
  void answer();
  // `needs_state`: the log cannot mend it.
  void broke(const chat::StateError& error, bool needs_state = false);
  // To the core; a damaged file needs another's state also while it is in use.
  void tell(ApplyTrouble trouble);
  void look_at_file();
  [[nodiscard]] bool commit();
  void serve_ready();
  void thin_probes();
  void try_reopen(SteadyTime now);
  // The state, if it goes with this node's log.
  [[nodiscard]] chat::StateResult<std::unique_ptr<chat::StateMachine>> open_again() const;
  void fail_waiting_reads(base::NodeTrouble trouble, const std::string& message);
  void catch_up();
  [[nodiscard]] bool run_from_log();  // false: it broke
  void note_progress();

  struct Copying {
    std::uint64_t id = 0;
    std::string path;
    SteadyTime next_step;
  };
  void count_on();
  void copy_on();
  void end_copy(base::Position position);
  // `lacks_bytes`: of room, for all of it.
  void fail_copy(std::string why, std::uint64_t lacks_bytes = 0);

  StateFile& file_;
  const ApplyLimits limits_;
  ApplyOutlet& outlet_;
  ApplyProgress& progress_;
  Freshness& freshness_;
  SteadyTime now_;                             // of the present call
  std::unique_ptr<chat::StateMachine> state_;  // none: it failed
  bool is_behind_ = false;    // the state was opened again and is brought up to date; not in use until then
  base::Position received_;   // the last entry that came
  base::Position executed_;   // the last entry that ran, in this process, whatever was rolled back since
  base::Position published_;  // events up to here were given out, in this process
  std::vector<chat::SharedEvent> events_;                        // not published yet
  std::vector<std::pair<Writer, chat::CommandResult>> results_;  // not given out yet
  std::size_t executed_since_answer_ = 0;
  std::optional<SteadyTime> open_since_;  // of the transaction
  SteadyTime next_look_;                  // at the file
  std::vector<ReadyReads> waiting_reads_;
  std::optional<Copying> copying_;
  SteadyTime next_count_;
  base::Position counted_;    // the last that was told of this file
  bool is_given_up_ = false;  // this file
  bool is_damaged_ = false;   // this file
  std::optional<SteadyTime> reopen_at_;
  std::chrono::milliseconds reopen_delay_;  // grows while it fails
};

}  // namespace parley::node
