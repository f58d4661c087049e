// StateMachine applies log entries to the chat's replicated state, which is one SQLite file
// (docs/state-machine.md). It is deterministic: each result depends only on the state and the command, never
// on a clock or a random number.
//
// Commands execute immediately, inside an open transaction. The caller commits later, usually after many
// commands. A commit writes the applied position in the same transaction as the rows, so the two always
// match.
//
// Used only on the apply thread. The StateMachine holds the only connection that changes rows.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "chat/model/command_result.h"
#include "chat/model/event.h"
#include "chat/model/session_token.h"
#include "chat/model/state_types.h"
#include "chat/model/types.h"

namespace parley::chat {

struct FormatLimits;  // Defined in chat/model/format_limits.h.

struct AppliedCommand {
  CommandResult result;
  std::vector<SharedEvent> events;  // For the caller to publish to watchers.
};

class StateMachine {
 public:
  // Opens the state, and creates the file if it is missing. Also runs a checkpoint, because the commits of an
  // earlier process run may not have been synced yet. Afterwards checkpointed() == applied(), unless an old
  // read snapshot blocked the checkpoint.
  [[nodiscard]] static StateResult<std::unique_ptr<StateMachine>> open(StateOptions options);
  // Like open(), but with other limits, so that tests can reach them. Production code must use open().
  [[nodiscard]] static StateResult<std::unique_ptr<StateMachine>> open_for_test(StateOptions options,
                                                                                const FormatLimits& limits);
  // Discards uncommitted changes. They can be applied again from the log.
  ~StateMachine();
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  // Returns the position of the last applied entry, even if commit() has not been called for it yet. Entries
  // must be applied in order and without gaps.
  [[nodiscard]] Position applied() const;
  // Returns the last position that a checkpoint has made durable, in the state file or in SQLite's WAL. Log
  // compaction must not go beyond this position (rule 7).
  [[nodiscard]] Position checkpointed() const;

  // Applies entry 1, which holds the cluster id and 32 random bytes. The key that authenticates session
  // tokens is derived from those bytes.
  [[nodiscard]] StateResult<void> apply_bootstrap(Position position, const base::ClusterId& cluster_id,
                                                  std::string_view state_seed);
  // Applies an entry without a command, such as a no-op or a configuration. Only the applied position
  // changes.
  [[nodiscard]] StateResult<void> apply_no_op(Position position);
  // Gives the state a new cluster id and moves its applied position forward, for a restored or recovered
  // cluster (rule 15). Also marks the cluster as a rehearsal by writing the cluster record kRehearsalRecord.
  // Cluster records need state format 6, so an older state is raised to that format.
  [[nodiscard]] StateResult<void> reassign_to_cluster(const base::ClusterId& cluster_id, Position position);
  // Applies one command. A command that cannot be decoded produces a StateError with `is_newer_format`.
  //
  // If the disk or SQLite fails in this or another method, all changes since the last commit() are rolled
  // back, and the applied position goes back to its value at that commit. The node then applies the
  // rolled-back entries again, on this object or on a newly opened one. The entries produce the same results
  // and events as before, which the caller must not deliver twice (node/apply/applier.cc).
  [[nodiscard]] StateResult<AppliedCommand> apply(Position position, const Timestamp& timestamp,
                                                  std::string_view command);

  // Makes all applied entries visible to readers. They become durable with the next checkpoint. Does nothing
  // if no entry has been applied since the last commit().
  [[nodiscard]] StateResult<void> commit();
  [[nodiscard]] std::uint64_t uncommitted_entries() const;
  // Starts or continues a checkpoint if SQLite's WAL has outgrown StateOptions::checkpoint_wal_size_bytes.
  // Returns whether this call completed a checkpoint of the whole WAL. The call can block, so make it right
  // after commit(), when a pause matters least. The pause is usually short, but can exceed a second if the
  // WAL is very large.
  [[nodiscard]] StateResult<bool> checkpoint_if_due();
  // Whether a background checkpoint has finished. If so, the caller should promptly call commit() and then
  // checkpoint_if_due(), which copies the pages that were added to SQLite's WAL since the background
  // checkpoint began. The sooner this happens, the fewer pages there are. Once all pages are copied, SQLite
  // can restart its WAL.
  [[nodiscard]] bool is_background_checkpoint_done() const;

  // To remove the remaining bytes of deleted rows from the state's files (docs/purging.md), call
  // clear_some_pages() until it returns true, and then purge_wal() until it returns true.
  //
  // clear_some_pages() zeroes the unallocated space in up to `max_pages` pages of the state file, continuing
  // where its last call stopped. It needs to go through the whole file only once after open(), because
  // checkpoints zero that space in every page that they write. Does nothing if StateOptions::disk is null.
  [[nodiscard]] StateResult<bool> clear_some_pages(std::uint32_t max_pages);
  // Checkpoints SQLite's WAL and discards its contents. Returns false if that is not possible yet, because a
  // reader is still using the WAL or applied entries are still waiting for commit().
  [[nodiscard]] StateResult<bool> purge_wal();

  // Begins to copy the state to a new file. The copy proceeds in steps, while entries continue to be applied.
  // Only one copy can be in progress, and an error in the copy does not affect the state. An incomplete file
  // is removed by cancel_copy() or by the destructor. The complete file is a valid state with mode 0600, but
  // it is not synced.
  [[nodiscard]] StateResult<void> begin_copy(const std::string& path);
  // Copies at most `max_pages` pages of 4 KiB. Call it after commit(), because it does nothing while there
  // are uncommitted changes. Once the copy is complete, returns the applied position of the state in the new
  // file.
  [[nodiscard]] StateResult<std::optional<Position>> copy_some(int max_pages);
  [[nodiscard]] bool is_copying() const;
  void cancel_copy();
  // Returns the size of the database. Right after a copy is completed, this is also the size of the copy.
  [[nodiscard]] std::uint64_t size_bytes() const;
  // Returns the size of the unused pages in the file. Deleting rows frees pages for reuse, but does not
  // shrink the file.
  [[nodiscard]] std::uint64_t reusable_bytes() const;
  // Whether any connection has read a page with a wrong checksum from the state file or SQLite's WAL.
  [[nodiscard]] bool is_damaged() const;

  // Returns the state hash as of applied(), in constant time. Returns nullopt while the hash is unknown, for
  // example if an older release wrote the file and the hash has not been recomputed yet.
  [[nodiscard]] std::optional<StateHash> hash() const;
  // Continues to recompute the state hash from the rows, while entries continue to be applied between calls.
  // Reads at most `max_rows` rows, at about 0.5 µs each. The status `differs` means that the recomputed hash
  // differs from hash(). In that case something other than a log entry has changed the rows. A rollback of
  // the SQLite transaction restarts the computation.
  [[nodiscard]] StateResult<RehashStatus> rehash_some(int max_rows);
  // Whether rehash_some() has work to do: either hash() is unknown, or a CompareStates command, which makes
  // all nodes compare their state hashes, is waiting for a recomputed hash.
  [[nodiscard]] bool needs_rehash() const;
  // Returns one value for each CompareStates whose hash has been recomputed since the previous call.
  [[nodiscard]] std::vector<RecomputedHash> take_recomputed_hashes();
  // Marks the file as diverged from the other nodes' states, so that it cannot be opened as a state again.
  // The rows stay in the file for the operator to inspect.
  [[nodiscard]] StateResult<void> mark_diverged();

  // Whether there is anything to clean up. The leader proposes Sweep commands while this is true.
  [[nodiscard]] bool has_sweep_work() const;
  // Whether Sweeps must be frequent even under load. That is the case while any of these is pending:
  // - a deferred change
  // - an urgent task, such as joining a default room
  // - a task that erases content
  [[nodiscard]] bool has_urgent_sweep_work() const;
  // Returns whether the set of blobs that the state refers to may have changed since the previous call.
  // Always returns false if the chat has never had a file.
  [[nodiscard]] bool take_blobs_changed();
  // Returns the cluster time at which the next row expires or the next retention pass is due, or nullopt if
  // neither will happen. The leader proposes a Tick at that time.
  [[nodiscard]] std::optional<std::int64_t> next_expiry_cluster_time_ms() const;
  [[nodiscard]] StateFormat format() const;
  // Returns the timestamp of the last applied command. A starting node continues cluster time from this
  // timestamp, unless its log has a newer one.
  [[nodiscard]] Timestamp last_timestamp() const;

  // These functions return the values from entry 1, even after that entry has been compacted. Only the
  // cluster id can change later, through reassign_to_cluster(). The first two functions return nullopt before
  // the cluster is bootstrapped.
  [[nodiscard]] std::optional<base::ClusterId> cluster_id() const;
  [[nodiscard]] std::optional<TokenKey> token_key() const;
  [[nodiscard]] std::string seed() const;

 private:
  struct State;
  explicit StateMachine(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
