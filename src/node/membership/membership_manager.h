// MembershipManager carries out changes of membership and leadership. They have three sources: the leader's
// raft::MembershipPolicy, admin operations, and nodes with an empty log that ask to join. A follower forwards
// such join requests to the leader.
//
// It also exchanges messages with two kinds of nodes that cannot learn their status from the log: nodes that
// were removed while they were offline, and nodes whose log was rolled back.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "chat/model/types.h"
#include "node/log/raft_log.h"
#include "node/peer/peer_message.h"
#include "node/requests/pending_requests.h"
#include "node/util/steady_time.h"
#include "raft/policy/membership_policy.h"

namespace parley::node {

// What a peer's message revealed about this node's own membership. `may_wipe` means that the cluster no
// longer depends on this node's rolled-back log, so the node may delete its data and rejoin.
enum class MembershipNews : std::uint8_t { unchanged, removed, may_wipe };

// Whether a Hello came from the node that it describes, or was forwarded by another node.
enum class HelloSource : std::uint8_t { direct, forwarded };

class MembershipManager {
 public:
  using Send = std::move_only_function<bool(base::NodeId, PeerMessage)>;

  // `priority` is this node's priority for leadership.
  MembershipManager(RaftLog& log, Send send, std::uint32_t priority, raft::MembershipPolicyLimits limits);

  // Records a Hello. If its sender has an empty log, the Hello is a request to join. `is_announced` is true
  // if this node's state contains the sender's address. While a member's address is not announced, its Hello
  // is forwarded to the leader, so that the leader can reach that member.
  void on_hello(const Hello& hello, bool is_announced, HelloSource source, SteadyTime now);
  // Records that the state now contains the address of node `id`.
  void on_address_announced(base::NodeId id);
  // Records a node that has this cluster's data but is not a member. The second overload uses the node's last
  // Hello, and does nothing if none is recorded.
  void on_non_member(const Hello& hello, SteadyTime now);
  void on_non_member(const raft::Member& member, SteadyTime now);
  // Handles a peer's RemovalMessage. Through these messages a node finds out that it was removed while it was
  // offline, or that it may wipe its rolled-back log and rejoin.
  [[nodiscard]] MembershipNews on_removal_message(const raft::Member& from, const RemovalMessage& message,
                                                  SteadyTime now);
  // Records whether a node, which may be this one, has enough free space and an intact state. Peers do not
  // report whether their state is intact, but a peer with an unusable state reports that it is ineligible to
  // lead. So pass false for every ineligible peer.
  void set_has_space_and_intact_state(base::NodeId id, bool value) { candidacies_[id].is_sound = value; }
  // Records the format of this node's state. The format can prove that every member is able to read the list
  // of removed members in a configuration. All releases except 0.1.1 can read that list. Release 0.1.1
  // supports only the first format, and a state reaches a later format only if all members support it. So a
  // later format proves that no member runs 0.1.1.
  void set_state_format(chat::StateFormat format) { state_format_ = format; }
  // Forgets whether the peers have free space and an intact state, because reports from an earlier term may
  // be out of date. Also starts to query the known peers that have data but are not members.
  void on_became_leader(SteadyTime now);
  // Records that `peer` rejected this node's Hello. If an operator is adding `peer`, and `peer` has not asked
  // to join, the operation then fails with AdminRefusal::wrong_node.
  void on_rejected_by(base::NodeId peer);
  // Starts an admin operation. Its callback runs when the outcome is known.
  void submit(PendingAdminOperation operation, SteadyTime now);
  // Must be called on each tick, after RaftLog::tick().
  void tick(SteadyTime now);
  // If this node is no longer eligible to lead, gives up leadership now instead of at the next tick.
  void check_own_eligibility();
  [[nodiscard]] const raft::Candidacies& candidacies() const { return candidacies_; }
  [[nodiscard]] bool supports_current_protocol(base::NodeId id) const;
  // Records whether a follower reports that it is eligible to lead.
  void set_eligible(base::NodeId id, bool is_eligible) { candidacies_[id].is_fit = is_eligible; }
  void stop();

  // Returns the ids and addresses of the non-members that the leader must dial: nodes that an operator is
  // adding, and nodes that may not know that they were removed.
  [[nodiscard]] std::map<base::NodeId, std::string> non_members_to_dial() const;
  // Returns the Hellos of the members that have joined through a request, or whose address is not in the log
  // yet.
  [[nodiscard]] std::vector<Hello> newly_added_members() const;

 private:
  // A node that asks to join, a member whose address is not in the log yet, or a non-member with this
  // cluster's data.
  struct TrackedNode {
    Hello hello;
    SteadyTime last_hello_at;
    // For a joining node, this is when its request was last forwarded to the leader. For a non-member, this
    // is when the last `commit_query` was sent to it. The answer to that query shows whether the non-member
    // was removed from the cluster (see RemovalMessage).
    SteadyTime last_sent_at;
    HelloSource source = HelloSource::direct;
    // Whether the warning that the cluster is full has been logged for this node.
    bool has_logged_cluster_full = false;
  };
  // An admin operation in progress. While `change` and `next_leader` are both empty, the operation has not
  // started. It is then waiting for an earlier configuration change to finish, for the leader to be able to
  // commit, or for a Hello from the node that it adds.
  struct ActiveOperation {
    PendingAdminOperation pending;
    std::optional<EntryId> change;  // The entry that changes the configuration.
    std::optional<raft::Member> next_leader;
    bool is_wrong_node = false;  // The node to be added has rejected this node's Hello.
    // Why the last attempt to start the operation failed. If the operation times out before it has started,
    // it is refused with this reason.
    std::optional<AdminRefusal> wait_reason;
  };

  void log_configuration_change();
  void process_join_requests(SteadyTime now);
  [[nodiscard]] bool is_former_member(const raft::Member& member) const;
  [[nodiscard]] bool is_barred(const Hello& hello, HelloSource source) const;
  void remember_removals_in_log();
  void track_former_members(SteadyTime now);
  void query_non_members(SteadyTime now);
  [[nodiscard]] bool has_live_member(base::NodeId id) const;
  void on_rollback_report(const raft::Member& from, SteadyTime now);
  [[nodiscard]] bool is_membership_certain() const;
  [[nodiscard]] bool all_support_removed_list(const raft::Configuration& members) const;
  void forward_join_request(TrackedNode& joiner, SteadyTime now);
  // advance() and try_start() return the operation's outcome, or nullopt if the operation is still in
  // progress.
  [[nodiscard]] std::optional<AdminOutcome> advance(ActiveOperation& active, SteadyTime now);
  [[nodiscard]] std::optional<AdminOutcome> try_start(ActiveOperation& active);
  [[nodiscard]] bool is_waiting_for_hello(const AdminOperation& operation) const;
  [[nodiscard]] bool has_already_joined(const AdminOperation& operation) const;
  // Must not be called while is_waiting_for_hello() is true.
  [[nodiscard]] raft::PolicyResult consult_policy(const AdminOperation& operation) const;
  // Executes a decision of the membership policy. Returns the position of the new configuration entry, or
  // nullopt if the decision was about leadership, or if Raft rejected the change.
  std::optional<EntryId> execute(const raft::Decision& decision);

  RaftLog& log_;
  Send send_;
  raft::MembershipPolicy policy_;
  raft::Candidacies candidacies_;
  chat::StateFormat state_format_ = chat::StateFormat::v1;
  std::map<base::NodeId, Hello> last_hellos_;  // The last Hello of each node, including non-members.
  std::map<base::NodeId, TrackedNode> joiners_;
  std::map<base::NodeId, TrackedNode> non_members_;
  std::vector<ActiveOperation> operations_;
  raft::Configuration committed_;  // The newest committed configuration as of the last tick.
  // For each node id, the last time at which that id left the configuration without being replaced by a new
  // incarnation.
  std::map<base::NodeId, SteadyTime> removed_at_;
  // Members that were removed from the cluster. A node that was offline may still forward an old Hello of
  // such a member, and that Hello must not count as a request to join. The configuration in the log lists
  // these members too, once every member's release can read that list.
  std::set<raft::Member> former_members_;
  raft::Index searched_up_to_;  // The last entry that remember_removals_in_log() has examined.
  // The configuration that was last reported in a log message to the operator.
  raft::Configuration logged_configuration_;
};

}  // namespace parley::node
