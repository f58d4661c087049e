// OrderedLog is the interface through which the classes in node/requests use replication: they propose
// entries, request read barriers and read the status. RaftLog implements it, but nothing here depends on how
// the entries are replicated. Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/payload.h"
#include "raft/types.h"

namespace parley::node {

// Identifies a log entry. The position alone is not enough, because another term can put a different entry
// there.
struct EntryId {
  base::Position position;
  raft::Term term;
  auto operator<=>(const EntryId&) const = default;
};

// Explains why a proposal was refused. In every case, nothing was appended.
enum class ProposeRefusal : std::uint8_t { not_leader, overloaded, handing_over };

struct BarrierResult {
  std::uint64_t barrier_id = 0;
  // Reads that arrived before the barrier was requested may run once the state has applied this position. If
  // it is nullopt, the barrier failed and must be requested again.
  std::optional<base::Position> position;
};

struct LogOutput {
  // Entries that are committed *and* stored in this node's own log (rule 3), in order and without gaps.
  std::vector<raft::Entry> committed;
  std::vector<BarrierResult> barriers;
  bool status_changed = false;  // The leader, term or role has changed since the last output.
};

struct LogStatus {
  bool is_leader = false;
  bool is_candidate = false;
  raft::Term term;
  std::optional<raft::Member> leader;
  base::Position commit;
  base::Position last;    // The last entry of the log.
  base::Position stored;  // The last entry that is on this node's disk.
  // True on a leader that is in contact with a quorum and has committed an entry of its own term.
  bool can_commit = false;
};

class OrderedLog {
 public:
  virtual ~OrderedLog() = default;
  // Appends `entry` if this node is the leader. The entry may be lost when the leader changes; an entry of
  // another term is then committed at its position.
  [[nodiscard]] virtual std::expected<EntryId, ProposeRefusal> propose(base::Payload entry) = 0;
  // The result arrives in LogOutput::barriers. It may never arrive, so the caller must retry after a timeout.
  virtual void request_read_barrier(std::uint64_t barrier_id) = 0;
  // Reports that the state machine has applied `position`, which lets the log deliver more committed entries.
  virtual void on_applied(base::Position position) = 0;
  // While `allowed` is false, this node gives up leadership and does not campaign. A node that cannot apply
  // entries must not lead (rule 16).
  virtual void set_may_lead(bool allowed) = 0;
  [[nodiscard]] virtual LogStatus status() const = 0;
};

}  // namespace parley::node
