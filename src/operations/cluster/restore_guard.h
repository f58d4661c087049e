// RestoreGuard reports whether this node's cluster is a rehearsal. A rehearsal must neither write nor delete
// backups, and its only outgoing requests are reads from the file store. The reason is that the original
// cluster may still be running with the same domain and the same backup location.
//
// `parleyd --restore` and `parleyd --recover-alone` both make a new cluster from an existing state. They mark
// the new cluster as a rehearsal by writing the record chat::kRehearsalRecord into that state before the
// first start. They write the record even if the state has it already. Nothing else marks a cluster as a
// rehearsal. The cluster stays a rehearsal until `parley cluster confirm-restore` is run.
//
// `--recover-alone` creates a rehearsal too, because it cannot verify that the other members are gone: the
// operator may have copied a data folder for a trial, or the majority may only be cut off. In doubt, a
// rehearsal is the safer choice. If a real cluster is treated as a rehearsal, the operator only has to run
// one command, which `parley cluster doctor` names. If a trial copy were treated as the real cluster, it
// could prune the backups of the running cluster, and that cannot be undone.
//
// Thread-safe. The methods block like those of ClusterAccess.
#pragma once

#include "base/error.h"
#include "operations/cluster/cluster_access.h"

namespace parley::operations {

class RestoreGuard {
 public:
  explicit RestoreGuard(ClusterAccess& cluster) : cluster_(cluster) {}

  // Returns true if the cluster is a rehearsal. A stale read is cheap and needs no leader. Its result may
  // stay true for a moment after the operator has confirmed the restore, but is never false for a rehearsal.
  [[nodiscard]] base::Result<bool> is_rehearsal(node::ReadMode mode = node::ReadMode::stale) const;
  // Returns whether a task may send outgoing requests, and write or delete backups. The result is false for a
  // rehearsal, and also while this node cannot read its state.
  [[nodiscard]] bool may_act() const { return !is_rehearsal().value_or(true); }
  // Ends the rehearsal, and returns whether the cluster was one. If the cluster is not a rehearsal, nothing
  // is written.
  [[nodiscard]] base::Result<bool> confirm();

 private:
  ClusterAccess& cluster_;
};

}  // namespace parley::operations
