// MembershipRecorder keeps this machine's membership record (base/membership_record.h) up to date. It also
// derives from the record what the node may do if its data folder is empty (docs/protocol.md, rule 1). Used
// only on the main thread, because it writes and syncs files.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/membership_record.h"
#include "node/api/chat_node.h"
#include "node/replica.h"
#include "parleyd/options.h"

namespace parley::parleyd {

class MembershipRecorder {
 public:
  // Reads the record, if there is one. `options` must outlive this object.
  explicit MembershipRecorder(const Options& options);

  // Returns the restrictions on bootstrapping that follow from the record.
  [[nodiscard]] const node::BootstrapGuard& guard() const { return guard_; }
  // Logs why a node without data waits instead of bootstrapping. Returns false, and logs nothing, if the
  // guard does not make the node wait.
  [[nodiscard]] bool log_reason_for_waiting() const;
  // Rewrites the record if the members or their addresses have changed. If that fails, later calls retry
  // the write every 10 seconds. Does nothing until this node has caught up with a leader.
  void update(const node::NodeStatus& status,
              std::chrono::steady_clock::time_point now = std::chrono::steady_clock::now());

 private:
  void derive_guard();
  [[nodiscard]] std::string format_refusal(const std::string& evidence) const;
  [[nodiscard]] bool store() const;

  const Options& options_;
  std::string found_path_;  // The record's path, or empty if there was no record at startup.
  base::MembershipRecord record_;
  node::BootstrapGuard guard_;
  // Set while `record_` has not been written.
  std::optional<std::chrono::steady_clock::time_point> retry_at_;
};

}  // namespace parley::parleyd
