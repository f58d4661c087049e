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
#include "chat/model/types.h"

namespace parley::chat {

// A failure of this node, such as an error of the disk or of SQLite. It stops this node from applying
// entries, and never becomes the result of a command (rule 3).
struct StateError {
  std::string what;
  bool is_disk_full = false;
  bool is_damaged = false;
  bool is_given_up = false;  // The file was marked by StateMachine::mark_diverged().
  bool is_newer_format = false;
  bool operator==(const StateError&) const = default;
};

template <class T>
using StateResult = std::expected<T, StateError>;

class CheckedDisk;  // Defined in chat/sqlite/checksum_vfs.h.

struct StateOptions {
  std::string path;  // The path of state.db. A missing file is created with mode 0600.
  std::string vfs;   // The name of an SQLite VFS, or empty for the default. Tests use it to inject faults.
  std::uint64_t checkpoint_wal_size_bytes = 4 * 1024 * 1024;
  bool has_checkpoints_beside = false;  // Whether large checkpoints run on a separate thread.
  std::shared_ptr<CheckedDisk> disk{};  // Adds page checksums on top of `vfs`. May be null.
};

struct FormatLimits;  // Defined in chat/model/format_limits.h.

struct Applied {
  CommandResult result;
  std::vector<SharedEvent> events;  // For the caller to publish to watchers.
};

// A checksum over all replicated rows (rule 13). Nodes that have applied the same position have the same
// hash, unless the rows of one node do not match the log. Hashes of different versions are computed
// differently, and cannot be compared.
struct StateHash {
  std::int64_t version = 0;  // 0 if the hash is unknown.
  std::uint64_t value = 0;
  bool operator==(const StateHash&) const = default;
};
inline constexpr std::int64_t kStateHashVersion = 1;

// The outcome of one step of recomputing the state hash from the rows.
enum class Recount : std::uint8_t { under_way, agrees, differs };

// The state hash at the position of a CompareStates command, obtained in two ways. If the two hashes differ,
// something other than a log entry has changed the rows.
struct CountedState {
  Position position;
  StateHash kept;     // Updated incrementally while entries were applied.
  StateHash counted;  // Computed by reading all rows.
  bool operator==(const CountedState&) const = default;
};

// Turns off SQLite's memory statistics, which take a global lock for each allocation. A program must call
// this before it opens any state.
void stop_counting_sqlite_memory();

class StateMachine {
 public:
  // Opens the state, and creates the file if it is missing. Earlier commits may not have reached the disk
  // yet, so this function runs a checkpoint. Afterwards checkpointed() == applied(), unless an old read
  // snapshot blocked the checkpoint.
  [[nodiscard]] static StateResult<std::unique_ptr<StateMachine>> open(StateOptions options);
  // Like open(), but with other limits, so that tests can reach them. Production code must use open().
  [[nodiscard]] static StateResult<std::unique_ptr<StateMachine>> open_for_test(StateOptions options,
                                                                                const FormatLimits& limits);
  // Discards uncommitted changes. They can be applied again from the log.
  ~StateMachine();
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  // Returns the position of the last applied entry, whether or not it is committed. Entries must be applied
  // in order and without gaps.
  [[nodiscard]] Position applied() const;
  // Returns the last position that a completed, synced checkpoint has written to the state file. Log
  // compaction must not go beyond this position (rule 7).
  [[nodiscard]] Position checkpointed() const;

  // Applies entry 1, which holds the cluster id and the 32 random bytes from which the token key is derived.
  [[nodiscard]] StateResult<void> apply_founding(Position position, const base::ClusterId& cluster_id,
                                                 std::string_view state_seed);
  // Applies an entry without a command, such as a no-op or a configuration. Only the applied position
  // changes.
  [[nodiscard]] StateResult<void> apply_nothing(Position position);
  // Gives the state a new cluster id and moves its applied position forward, for a recovered cluster (rule
  // 15). Nothing else changes.
  [[nodiscard]] StateResult<void> go_on_as(const base::ClusterId& cluster_id, Position position);
  // Applies one command. A command that cannot be decoded produces a StateError with `is_newer_format`.
  //
  // If the disk or SQLite fails in this or another method, all uncommitted changes are rolled back, and
  // applied() returns to the last committed position. The node then applies the later entries again, on this
  // object or on a newly opened one. They produce the same results and events, which the caller must not
  // deliver twice (node/apply/applier.cc).
  [[nodiscard]] StateResult<Applied> apply(Position position, const Stamp& stamp, std::string_view command);

  // Makes all applied entries visible to readers. They become durable with the next checkpoint. Does nothing
  // if there are no uncommitted entries.
  [[nodiscard]] StateResult<void> commit();
  [[nodiscard]] std::uint64_t uncommitted_entries() const;
  // Starts or continues a checkpoint if SQLite's WAL has outgrown StateOptions::checkpoint_wal_size_bytes.
  // Returns whether this call completed a checkpoint of the whole WAL. Call it right after commit(), when a
  // pause of a few milliseconds matters least.
  [[nodiscard]] StateResult<bool> checkpoint_if_due();
  // Whether a background checkpoint has finished. The caller should then promptly call commit() and
  // checkpoint_if_due(), while little is left to checkpoint, so that SQLite's WAL can restart.
  [[nodiscard]] bool wants_commit() const;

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
  void drop_copy();
  // Returns the size of the database. Right after a copy is completed, this is also the size of the copy.
  [[nodiscard]] std::uint64_t size_bytes() const;
  // Returns the size of the unused pages in the file. Deleting rows frees pages for reuse, but does not
  // shrink the file.
  [[nodiscard]] std::uint64_t reusable_bytes() const;
  // Whether StateOptions::disk has found a page with a wrong checksum, in a read by any connection.
  [[nodiscard]] bool is_damaged() const;

  // Returns the state hash as of applied(), in constant time. Returns nullopt if an older release wrote the
  // file and the hash has not been recomputed yet.
  [[nodiscard]] std::optional<StateHash> hash() const;
  // Continues to recompute the state hash from the rows, while entries continue to be applied between calls.
  // Reads at most `max_rows` rows, at about 0.5 µs each. The status `differs` means that something other than
  // a log entry has changed the rows. A rollback restarts the computation.
  [[nodiscard]] StateResult<Recount> recount_some(int max_rows);
  // Whether rehash_some() has work to do: either hash() is unknown, or a CompareStates is waiting for its
  // result.
  [[nodiscard]] bool wants_recount() const;
  // Returns one value for each CompareStates whose hash has been recomputed since the previous call.
  [[nodiscard]] std::vector<CountedState> take_counted();
  // Marks the file as diverged from the other nodes' states, so that it cannot be opened as a state again.
  // The rows stay in the file for the operator to inspect.
  [[nodiscard]] StateResult<void> give_up();

  // Whether there is anything to clean up. The leader proposes Sweep commands while this is true.
  [[nodiscard]] bool has_sweep_work() const;
  // Returns whether the set of blobs that the state refers to may have changed since the previous call.
  // Always returns false if the chat has never had a file.
  [[nodiscard]] bool take_news_of_blobs();
  // Returns the cluster time at which the next row expires, or nullopt if no row will expire. The leader
  // proposes a Tick at that time.
  [[nodiscard]] std::optional<std::int64_t> next_expiry_cluster_time_ms() const;
  [[nodiscard]] StateFormat format() const;
  // Returns the timestamp of the last applied command. A new leader continues cluster time from the last
  // timestamp in its log.
  [[nodiscard]] Stamp last_stamp() const;

  // These functions return the values from entry 1, even after that entry has been compacted. The first two
  // return nullopt before the cluster is bootstrapped.
  [[nodiscard]] std::optional<base::ClusterId> cluster_id() const;
  [[nodiscard]] std::optional<TokenKey> token_key() const;
  [[nodiscard]] std::string seed() const;

 private:
  struct State;
  explicit StateMachine(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
