// LeaderHistory records the most recent changes of leader that this node has seen, and how long the cluster
// was without a leader each time. Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/api/chat_node.h"
#include "node/log/ordered_log.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class LeaderHistory {
 public:
  void on_status(const LogStatus& status, std::int64_t wall_unix_ms, SteadyTime now);
  // Records `now` as the last contact with the leader of `term`. At the next change of leader, the period
  // without a leader is measured from the last contact. A follower calls this method when a message arrives
  // from the leader, and the leader calls it while a quorum keeps responding. The call is ignored until
  // on_status() has recorded the leader of `term`, because on_status() still needs the last contact with the
  // previous leader.
  void on_leader_contact(raft::Term term, SteadyTime now);
  // Returns the last 20 changes, oldest first.
  [[nodiscard]] const std::vector<LeaderChange>& changes() const { return changes_; }

 private:
  std::vector<LeaderChange> changes_;
  std::optional<SteadyTime> last_leader_contact_;
};

}  // namespace parley::node
