// BlobReadiness decides when a node must catch up with blobs (docs/protocol.md, rule 22): after it starts,
// after it was out of contact with the leader for more than kMaxAbsence, and after it becomes a voter. It
// connects the core loop, which sees those events, with the blob thread, which does the work. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>

#include "node/api/chat_node.h"

namespace parley::node {

// If more than this time has passed since a node's state was last known to be current, the node may have
// missed uploads. The node then does not report ready until it has caught up with blobs. The limit is longer
// than a normal election, so that a failover takes no node out of service. It is shorter than the time after
// which a silent voter is demoted.
inline constexpr std::chrono::milliseconds kMaxAbsence{5'000};

// A node must catch up with blobs even if its state refers to no file, because the chat's first upload may
// not have been applied on this node yet.
class BlobReadiness {
 public:
  // The core loop calls this before it publishes `status`. `age_ms` says how out of date this node's state
  // may be, or is nullopt if no read barrier has succeeded yet. Returns true if the blob thread must be woken
  // to call take_request().
  [[nodiscard]] bool observe(const NodeStatus& status, std::optional<std::uint32_t> age_ms);

  // Returns true if the blob thread must begin a catch-up now.
  [[nodiscard]] bool take_request();
  // The blob thread calls this after each step, to report whether it is still catching up.
  void set_behind(bool is_behind);

  [[nodiscard]] BlobState state(std::optional<std::uint32_t> age_ms) const;

 private:
  mutable std::mutex mutex_;
  bool was_absent_ = true;
  bool was_voter_ = false;
  bool is_requested_ = false;
  bool is_behind_ = false;
};

}  // namespace parley::node
