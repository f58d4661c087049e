// Decides, from the hashes that nodes reported for one CompareStates entry, which state is correct and which
// nodes differ from it (docs/protocol.md, rule 13). Each node runs judge_state_hashes() itself, and nodes
// with the same reports and the same configuration reach the same verdict.
//
// A report has two hashes. The incremental hash is updated as entries are applied, so it describes the rows
// that the log should have produced. The recomputed hash is calculated from the rows that are actually there.
#pragma once

#include <map>
#include <optional>

#include "chat/state_machine.h"
#include "node/api/admin_operation.h"
#include "raft/types.h"

namespace parley::node {

using ReportedHashes = std::map<raft::Member, chat::RecomputedHash>;

struct StateVerdict {
  // The correct hash, if one is known. It equals the incremental hash of a majority of the voters, and the
  // recomputed hash of at least half of the voters. The top of this file explains the two hashes.
  std::optional<chat::StateHash> correct_hash;
  // True if the hashes differ and none of them qualifies as correct.
  bool is_disputed = false;

  // Returns how the state of the node that sent `report` compares with the correct state.
  [[nodiscard]] StateMatch classify(const chat::RecomputedHash& report) const;
};

[[nodiscard]] StateVerdict judge_state_hashes(const ReportedHashes& reports,
                                              const raft::Configuration& members);

}  // namespace parley::node
