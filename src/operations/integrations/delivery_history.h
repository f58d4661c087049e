// DeliveryHistory holds this node's recent outgoing calls, failed pushes and received hook posts, so that
// admins can see why a hook or a push fails. This history is not replicated, because a refused post must not
// change the state, and a failing receiver must not fill the log. Each node keeps only its own history, in
// memory, so collect() asks all members.
//
// Thread-safe. Only collect() blocks. The object must outlive the ClusterAccess's threads, which call it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "chat/model/integration_types.h"
#include "operations/cluster/cluster_access.h"
#include "service/integrations_api.h"

namespace parley::operations {

class DeliveryHistory {
 public:
  // Registers a handler with `cluster` that answers when another member calls collect(). Construct this
  // object before the background tasks start, as ClusterAccess::set_handler() requires.
  explicit DeliveryHistory(ClusterAccess& cluster);
  DeliveryHistory(const DeliveryHistory&) = delete;
  DeliveryHistory& operator=(const DeliveryHistory&) = delete;

  // Records an attempt. The history covers the 256 most recently used hooks. For each hook, it keeps the
  // newest 20 attempts and the newest failure. In all methods, the hook id zero (none) stands for the pushes
  // of all accounts. Successful pushes are not kept.
  void record(chat::HookId hook, service::DeliveryAttempt attempt);

  // Returns the newest failure that this node has recorded, even if later attempts have succeeded.
  [[nodiscard]] std::optional<service::DeliveryAttempt> last_failure(chat::HookId hook) const;

  // Asks all members in parallel, and merges their entries. Blocks for up to 2 seconds.
  [[nodiscard]] v1::ListDeliveriesResponse collect(chat::HookId hook);

 private:
  struct Entries {
    std::deque<service::DeliveryAttempt> newest;  // Newest first.
    std::optional<service::DeliveryAttempt> last_failure;
    std::uint64_t last_use = 0;  // The value of `record_count_` when the newest attempt was recorded.
  };

  // Returns this node's entries for `hook` as a serialized ListDeliveriesResponse.
  [[nodiscard]] std::string encode_own_entries(chat::HookId hook) const;

  ClusterAccess& cluster_;
  mutable std::mutex mutex_;  // Guards the members below.
  std::map<chat::HookId, Entries> entries_by_hook_;
  std::uint64_t record_count_ = 0;
};

}  // namespace parley::operations
