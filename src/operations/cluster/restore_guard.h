// RestoreGuard tells tasks whether their cluster is a rehearsal. A rehearsal must not send outgoing requests,
// and must neither write nor delete backups, because the original cluster may still be running with the same
// domain and the same backup location.
//
// `parleyd --restore` and `parleyd --recover-alone` both make a new cluster from an existing state. They
// write the record chat::kRehearsalRecord into that state before the new cluster first starts, so the mark
// does not depend on what the backup contained. No other cluster has the mark. The cluster is a rehearsal
// until an admin confirms it.
//
// `--recover-alone` counts too, because it cannot verify that the other members are gone: the operator may
// have copied a data folder for a trial, or the majority may only be cut off. Waiting by mistake costs one
// command, which `parley doctor` names. Pruning the backups of a running cluster cannot be undone.
//
// Thread-safe. The methods block like those of ClusterAccess.
#pragma once

#include "base/error.h"
#include "operations/cluster/cluster_access.h"

namespace parley::operations {

class RestoreGuard {
 public:
  explicit RestoreGuard(ClusterAccess& cluster) : cluster_(cluster) {}

  // Reads only this node's state, so it is cheap and needs no leader. The result may stay true for a moment
  // after a confirmation at another node, but is never false for a rehearsal.
  [[nodiscard]] base::Result<bool> is_rehearsal() const;
  // Returns false for a rehearsal, and also while this node cannot read its state.
  [[nodiscard]] bool may_act() const { return !is_rehearsal().value_or(true); }
  // Ends the rehearsal, and returns whether the cluster was one. Writes nothing in any other cluster.
  [[nodiscard]] base::Result<bool> confirm();

 private:
  ClusterAccess& cluster_;
};

}  // namespace parley::operations
