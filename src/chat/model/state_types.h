// The types for the options, errors and hashes of the chat's state. The state machine, its readers and the
// SQLite layer all use these types.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "chat/model/types.h"

namespace parley::chat {

// A failure of this node, such as an error of the disk or of SQLite. If it occurs while an entry is applied,
// this node stops applying entries. The failure never becomes the result of a command, because other nodes
// would not get the same result (rule 3).
struct StateError {
  std::string what;
  bool is_disk_full = false;
  bool is_damaged = false;
  bool is_diverged = false;  // True if StateMachine::mark_diverged() has marked the state file as diverged.
  bool is_newer_format = false;
  bool operator==(const StateError&) const = default;
};

template <class T>
using StateResult = std::expected<T, StateError>;

class ChangeJournal;  // Defined in chat/model/change_journal.h.
class ChecksumVfs;    // Defined in chat/sqlite/checksum_vfs.h.

struct StateOptions {
  // The path of the state file. A missing file is created with mode 0600.
  std::string path;
  std::string vfs;  // The name of an SQLite VFS, or empty for the default. Tests use it to inject faults.
  std::uint64_t checkpoint_wal_size_bytes = 4 * 1024 * 1024;
  bool uses_background_checkpoints = false;  // Whether large checkpoints run on a separate thread.
  std::shared_ptr<ChecksumVfs> disk{};       // Adds page checksums on top of `vfs`. May be null.
  // The StateMachine lists its changes in this journal, so that a Reader can find out which of its cached
  // rows are still valid. If the pointer is null, a Reader caches no rows from one read snapshot to the next.
  std::shared_ptr<ChangeJournal> journal{};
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
enum class RehashStatus : std::uint8_t { in_progress, agrees, differs };

// The state hash at the position of a CompareStates command, obtained in two ways. If the two hashes differ,
// something other than a log entry has changed the rows.
struct RecomputedHash {
  Position position;
  StateHash incremental;  // Updated incrementally while entries were applied.
  StateHash recomputed;   // Computed by reading all rows.
  bool operator==(const RecomputedHash&) const = default;
};

// Turns off SQLite's memory statistics, which take a global lock for each allocation. The call has an effect
// only before the program first uses SQLite.
void disable_sqlite_memory_statistics();

}  // namespace parley::chat
