// StateMachine: the chat's replicated state in one SQLite file (docs/state-machine.md). Deterministic: state
// and command alone decide, no clock, nothing random. Executes at once inside an open transaction; commits
// lazily, the applied position in the same transaction as the rows. Owned by: the node. All calls: the apply
// thread alone (it holds the one connection that changes rows).
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "chat/event.h"
#include "chat/result.h"
#include "chat/token.h"
#include "chat/types.h"

namespace parley::chat {

// The disk or SQLite failed: applying stops here, on this node. Never a result (rule 3).
struct StateError {
  std::string what;
  bool is_disk_full = false;
  bool is_damaged = false;
  bool is_given_up = false;  // StateMachine::give_up()
  bool is_newer_format = false;
  bool operator==(const StateError&) const = default;
};

template <class T>
using StateResult = std::expected<T, StateError>;

class CheckedDisk;  // chat/checked_disk.h

struct StateOptions {
  std::string path;  // of state.db; made with mode 0600 if missing
  std::string vfs;   // SQLite VFS name; empty: the default one (tests inject faults)
  std::uint64_t checkpoint_wal_size_bytes = 4 * 1024 * 1024;
  bool has_checkpoints_beside = false;  // long ones run on a thread of their own
  std::shared_ptr<CheckedDisk> disk{};  // on top of `vfs`; none: pages are not checked
};

struct FormatLimits;  // chat/format_limits.h

struct Applied {
  CommandResult result;
  std::vector<SharedEvent> events;  // to give to watchers once the position is given out
};

// Nodes that have applied the same position have the same one, or one of them has rows that the log does not
// say (rule 13). Another version counts otherwise: nothing follows from a difference between the two.
struct StateHash {
  std::int64_t version = 0;  // 0: not known
  std::uint64_t value = 0;
  bool operator==(const StateHash&) const = default;
};
inline constexpr std::int64_t kStateHashVersion = 1;

enum class Recount : std::uint8_t { under_way, agrees, differs };

// Of the state as of a CompareStates.
struct CountedState {
  Position position;
  StateHash kept;     // what the entries of the log have led to
  StateHash counted;  // what the rows are; another one: somebody changed them, and no entry did
  bool operator==(const CountedState&) const = default;
};

// For a program, before it opens any state: the count takes a lock of all threads with each allocation.
void stop_counting_sqlite_memory();

class StateMachine {
 public:
  // Makes the file where it is missing. What was committed before and may not be on the disk yet is
  // checkpointed first, so that checkpointed() == applied() afterwards.
  [[nodiscard]] static StateResult<std::unique_ptr<StateMachine>> open(StateOptions options);
  // Other limits than the format's, so that a test meets them. Nobody else.
  [[nodiscard]] static StateResult<std::unique_ptr<StateMachine>> open_for_test(StateOptions options,
                                                                                const FormatLimits& limits);
  // Drops what is not committed: the log has it.
  ~StateMachine();
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  // The last position executed (committed or not). Entries come without a gap.
  [[nodiscard]] Position applied() const;
  // The last position that a completed, synced checkpoint of the state file holds: the bound of log
  // compaction (rule 7).
  [[nodiscard]] Position checkpointed() const;

  // Entry 1: cluster id and the 32 random bytes from which the token key comes.
  [[nodiscard]] StateResult<void> apply_founding(Position position, const base::ClusterId& cluster_id,
                                                 std::string_view state_seed);
  // An entry that is none of chat's (no-op, configuration): only the applied position moves.
  [[nodiscard]] StateResult<void> apply_nothing(Position position);
  // From here on it is another cluster's, at a later position (rule 15). Nothing else changes.
  [[nodiscard]] StateResult<void> go_on_as(const base::ClusterId& cluster_id, Position position);
  // One command. An undecodable command is an error of this node (newer format), not a result.
  //
  // After an error of any call, what was not committed is rolled back: applied() is again the last committed
  // position, and the node applies the entries after it once more, on this object or on one opened anew: with
  // the same results and events, which are not to be given out twice (node/applier.cc).
  [[nodiscard]] StateResult<Applied> apply(Position position, const Stamp& stamp, std::string_view command);

  // Makes everything applied visible to readers and, by the next checkpoint, durable. No-op if nothing is
  // open.
  [[nodiscard]] StateResult<void> commit();
  [[nodiscard]] std::uint64_t uncommitted_entries() const;
  // Checkpoints when SQLite's WAL has grown beyond the option; call after commit, where a pause of a few ms
  // is least felt.
  [[nodiscard]] StateResult<bool> checkpoint_if_due();
  // A checkpoint beside has ended: what is committed now, and not much later, lets the WAL begin anew.
  [[nodiscard]] bool wants_commit() const;

  // A copy of the state in a new file, made in steps while entries go on being applied. An error of the copy
  // ends the copy alone. At most one at a time; what is not complete when it is dropped, or when this object
  // ends, is removed. The complete file has mode 0600, is not synced, and opens as a state of its own.
  [[nodiscard]] StateResult<void> begin_copy(const std::string& path);
  // Copies at most so many pages (of 4 KiB); call after commit: nothing happens while something is not
  // committed. A position: the file is complete, and holds the state as of it.
  [[nodiscard]] StateResult<std::optional<Position>> copy_some(int max_pages);
  [[nodiscard]] bool is_copying() const;
  void drop_copy();
  // Of what is committed, and of a copy that has just been completed.
  [[nodiscard]] std::uint64_t size_bytes() const;
  // Of the file, which deletions leave as large as it was.
  [[nodiscard]] std::uint64_t reusable_bytes() const;
  // Some page is not what was written, as StateOptions::disk has found, whoever read it.
  [[nodiscard]] bool is_damaged() const;

  // As of applied(), at no cost. Nothing: an older release wrote this file, and its rows are not counted yet.
  [[nodiscard]] std::optional<StateHash> hash() const;
  // Counts the rows anew, at most so many with each call (half a µs each), while entries go on being applied.
  // `differs`: somebody changed rows, and no entry of the log did. A rollback begins the count anew.
  [[nodiscard]] StateResult<Recount> recount_some(int max_rows);
  // Until hash() is there, and after each CompareStates until its count is complete.
  [[nodiscard]] bool wants_recount() const;
  // Of each CompareStates whose count has been completed since the last call.
  [[nodiscard]] std::vector<CountedState> take_counted();
  // Its rows are not to be read any more: the file says so, and is not opened again. What it has is kept for
  // people.
  [[nodiscard]] StateResult<void> give_up();

  // The leader's node proposes Sweep while there is something to clear up, and Tick when cluster time reaches
  // the next expiry. Nothing: nothing will expire.
  [[nodiscard]] bool has_sweep_work() const;
  // Whether it may name other blobs than when it was last asked. Never where there has been no file.
  [[nodiscard]] bool take_news_of_blobs();
  [[nodiscard]] std::optional<std::int64_t> next_expiry_cluster_time_ms() const;
  [[nodiscard]] StateFormat format() const;
  // Of the last stamp applied: a new leader's cluster time goes on from the last one in its log.
  [[nodiscard]] Stamp last_stamp() const;

  // Of entry 1, also when the log no longer holds it. Nothing: not founded yet.
  [[nodiscard]] std::optional<base::ClusterId> cluster_id() const;
  [[nodiscard]] std::optional<TokenKey> token_key() const;
  [[nodiscard]] std::string seed() const;

 private:
  struct State;
  explicit StateMachine(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
