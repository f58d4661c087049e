// ClusterMemory: keeps this machine's membership record (base/membership_record.h) up to date, and derives
// from the record what the node may do if its data folder is empty (docs/protocol.md, rule 1). Used by the
// main thread only, because it writes and syncs files.
#pragma once

#include <string>
#include <vector>

#include "base/membership_record.h"
#include "node/chat_node.h"
#include "node/replica.h"
#include "parleyd/options.h"

namespace parley::parleyd {

class ClusterMemory {
 public:
  // Reads the record, if there is one. `options` must outlive this object.
  explicit ClusterMemory(const Options& options);

  [[nodiscard]] const node::BootstrapGuard& guard() const { return guard_; }
  // For a node without data: logs why it does not bootstrap. Returns false if the guard does not hold it
  // back.
  [[nodiscard]] bool explain_wait() const;
  // Rewrites the record if the members or their addresses have changed.
  void update(const node::NodeStatus& status);

 private:
  void decide();
  [[nodiscard]] std::string refusal(const std::string& evidence) const;
  [[nodiscard]] bool store() const;

  const Options& options_;
  std::string found_path_;  // empty: there was no record at the start
  base::MembershipRecord record_;
  node::BootstrapGuard guard_;
};

}  // namespace parley::parleyd
