// MembershipPolicy decides which nodes are members, which of them vote, and which one leads
// (docs/protocol.md, rules 11, 12 and 16). Core works without this class. On the leader, the class
//   - admits new nodes as learners, and promotes learners that have caught up,
//   - demotes unresponsive voters to learners,
//   - moves leadership away from a node that is not eligible to lead, or that lacks free disk space or an
//     intact state, and
//   - moves leadership to the healthy voter with the highest priority, unless an operator chose the leader.
//
// The policy never removes a node id on its own; only an operator does. It does let a new incarnation replace
// an inactive member with the same id. A member is "healthy" if it has responded within the election timeout
// and is caught up.
//
// The policy is passive. It inspects the core and returns decisions:
//
//   const auto decision = policy.tick(core, candidacies);  // After each tick of the core.
//   const auto result = policy.admit(core, applicant);     // When a node asks to join.
//
// The caller must carry out a decision immediately or discard it. There are three kinds of decision:
//   - For ChangeMembers, call Core::propose_configuration(), which may still reject the change.
//   - For HandOver, call Core::transfer_leadership().
//   - For StepDown, call Core::step_down().
//
// Used only on the core's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "raft/core.h"
#include "raft/policy/candidacy.h"
#include "raft/policy/step_down_procedure.h"

namespace parley::raft {

// Durations are in ticks of the core. The defaults assume ticks of 20 ms.
struct MembershipPolicyLimits {
  std::size_t max_members = 9;  // Voters and learners together.
  std::size_t min_voters = 3;   // Automatic demotion never leaves fewer voters than this.
  // A new incarnation may replace a member only after that member has been inactive for this long.
  std::uint64_t lives_ticks = 250;
  // A member that this leader has added must stay healthy and eligible to lead for this long before it can
  // become a voter. Other learners, such as a demoted voter that returns, can be promoted as soon as they
  // have caught up. decide_handover() also uses this value, as the base of its backoff for a voter that has
  // lost leadership before.
  std::uint64_t settled_ticks = 100;
  // A voter that has been inactive for this long may be demoted. The leader adds up each voter's inactive
  // ticks. A node that loses leadership keeps these totals for its next term as leader, but discards them
  // after more than 6 * `gone_ticks` without leading.
  std::uint64_t gone_ticks = 500;
  // A voter with a higher priority than the leader takes over after being healthy for this long. The wait
  // doubles each time that this voter loses leadership or a handover to it fails, up to 64 times this value.
  std::uint64_t patience_ticks = 1'500;
  // Once a node has led for this long, its earlier losses of leadership no longer lengthen the wait of
  // `patience_ticks`.
  std::uint64_t forgiven_ticks = 90'000;
};

struct ChangeMembers {
  Configuration next;  // The argument for Core::propose_configuration().
  bool operator==(const ChangeMembers&) const = default;
};
struct HandOver {
  Member to;
  bool by_order = false;  // True if an operator asked for it. Pass it to Core::transfer_leadership().
  bool operator==(const HandOver&) const = default;
};
struct StepDown {
  bool operator==(const StepDown&) const = default;
};
using Decision = std::variant<ChangeMembers, HandOver, StepDown>;

// The reason why MembershipPolicy rejected a request. If the comment on a value begins with method names,
// only those methods return that value.
enum class PolicyError : std::uint8_t {
  not_leader,         // This node is not the leader, or is handing over. Ask the leader.
  cannot_commit,      // The leader has no active quorum, or is new and still awaits responses. Retry.
  change_under_way,   // Another membership change is in progress. Retry.
  already_member,     // add: a member already has this id.
  id_in_use,          // admit: another incarnation with this id was active recently.
  too_many_members,   // admit, add: the cluster already has `max_members` members.
  not_member,         // remove, replace, transfer: no member has this id.
  still_alive,        // replace: the member is still active.
  only_voter,         // The change would leave no voter.
  loses_majority,     // Too few of the remaining voters are healthy.
  loses_spare,        // remove: the remaining voters could not tolerate a failure. `force` overrides.
  not_a_voter,        // transfer: the target is not a voter.
  silent,             // transfer: the target has not responded within the election timeout.
  behind,             // transfer: the target has not caught up.
  not_fit,            // transfer: the target reports that it cannot lead.
  no_eligible_voter,  // transfer without a target: no other voter can lead.

  // Deprecated names from the 0.1 releases (see deprecated.h).
  id_lives = id_in_use,
  nobody_fit = no_eligible_voter,
};
struct PolicyRefusal {
  PolicyError why = PolicyError::not_leader;
  std::vector<NodeId> nodes{};  // For `loses_majority`: the remaining voters that are not healthy.
  bool operator==(const PolicyRefusal&) const = default;
};
// The result of a request: a decision, a refusal, or nullopt if the cluster is already as requested.
using PolicyResult = std::expected<std::optional<Decision>, PolicyRefusal>;

class MembershipPolicy {
 public:
  explicit MembershipPolicy(MembershipPolicyLimits limits = {}) : limits_(limits) {}

  // Call this after every Core::tick() in every role, because followers also track which nodes lose
  // leadership. Only a leader returns a decision.
  [[nodiscard]] std::optional<Decision> tick(const Core& core, const Candidacies& candidacies);

  // Returns the decision that makes this ineligible leader hand over or step down, or nullopt while a
  // handover is pending.
  //
  // Call this method as soon as the node becomes ineligible, instead of waiting for tick() to make the same
  // decision. The reason is that the node still accepts proposals until the decision is carried out. For
  // example, a node may become ineligible because it fails to apply writes. If those writes are retried
  // before the decision is carried out, they are appended to this node's log again instead of going to a new
  // leader.
  [[nodiscard]] std::optional<Decision> give_up_leadership(const Core& core, const Candidacies& candidacies);

  // Admits `applicant`, a running node with an empty log, as a learner. If a member with the same id has been
  // inactive for `lives_ticks`, the applicant replaces it. Repeating the request is harmless.
  [[nodiscard]] PolicyResult admit(const Core& core, const Member& applicant) const;

  // The next four methods handle an operator's requests. A new leader does not know a peer's health until the
  // peer acknowledges an entry or one election timeout has passed. Until then, a request that depends on that
  // peer's health fails with `cannot_commit`.
  //
  // Like admit(), but fails if any member already has this id.
  [[nodiscard]] PolicyResult add(const Core& core, const Member& added) const;
  // Removes a member. Fails if the cluster can tolerate a failure now but could not afterwards, unless
  // `force` is set. `force` overrides no other check.
  [[nodiscard]] PolicyResult remove(const Core& core, NodeId id, bool force) const;
  // Declares that this member's log is permanently lost, and demotes the member to a learner. A node with the
  // same id and an empty log can replace the member through admit(), but only once the member has been
  // inactive for `lives_ticks`.
  [[nodiscard]] PolicyResult replace(const Core& core, NodeId id) const;
  // Transfers leadership to the node `to`, or to the best other voter if `to` is none. The new leader does
  // not hand over to another voter just because that voter has a higher priority.
  [[nodiscard]] PolicyResult transfer(const Core& core, const Candidacies& candidacies, NodeId to) const;

  // Deprecated names from the 0.1 releases (see deprecated.h).
  [[nodiscard]] std::optional<Decision> abdicate(const Core& core, const Candidacies& candidacies) {
    return give_up_leadership(core, candidacies);
  }
  [[nodiscard]] PolicyResult take_in(const Core& core, const Member& applicant) const {
    return admit(core, applicant);
  }

 private:
  // This leader's observations of one peer. Times are ticks.
  struct PeerHealth {
    std::uint64_t last_active_tick = 0;
    // The start of the current unbroken period in which the peer was healthy and eligible to lead.
    std::optional<std::uint64_t> healthy_since;
    bool is_new = false;  // True if this leader added the member and the member has not been a voter yet.
  };
  // The history of one node id, which is kept across terms.
  struct NodeHistory {
    std::uint32_t leaderships_lost = 0;
  };
  // One node's period as the leader.
  struct Tenure {
    Member leader;
    Term term;
    std::uint64_t since = 0;
    // True once `peer_health_` covers the members that this node inherited on becoming the leader.
    bool has_observed_peers = false;
  };

  void track_leader(const Core& core);
  void observe_peers(const Status& status, const Candidacies& candidacies);
  void count_inactive_ticks(const Core& core, const Status& status);
  void track_failed_handover(const Status& status);
  [[nodiscard]] bool is_health_unknown(const Core& core, const PeerStatus& peer) const;
  [[nodiscard]] bool is_any_voters_health_unknown(const Core& core, const Status& status) const;
  [[nodiscard]] bool was_healthy_for(const Member& member, std::uint64_t ticks) const;
  [[nodiscard]] std::uint64_t with_backoff(std::uint64_t ticks, std::uint32_t times) const;
  [[nodiscard]] NodeHistory history_of(NodeId id) const;
  [[nodiscard]] bool may_promote(const Status& status, const Member& learner) const;
  [[nodiscard]] std::vector<Member> learners_to_promote(const Status& status) const;
  [[nodiscard]] std::vector<Member> voters_to_demote(const Status& status, std::size_t voter_count) const;
  [[nodiscard]] std::optional<Decision> decide_membership_change(const Status& status) const;
  [[nodiscard]] std::optional<Decision> decide_handover(const Status& status, const Candidacies& candidacies);
  // Returns a voter that is able to lead, has a higher priority than the leader, and has been healthy for
  // long enough. Prefers the highest priority, and then the longest log. Returns nullptr if there is none.
  [[nodiscard]] const PeerStatus* find_higher_priority(const Status& status,
                                                       const Candidacies& candidacies) const;

  MembershipPolicyLimits limits_;
  std::uint64_t now_ = 0;
  std::optional<Tenure> tenure_;  // The period in office of the most recent leader that this node knows.
  // The observations of each peer. Filled only while this node leads.
  std::map<Member, PeerHealth> peer_health_;
  // For each inactive voter, the number of ticks of its inactivity during which this node was the leader.
  std::map<Member, std::uint64_t> inactive_ticks_;
  std::uint64_t last_led_tick_ = 0;  // The last tick at which this node was the leader.
  std::map<NodeId, NodeHistory> histories_;
  // The target of an automatic handover whose outcome is not known yet.
  std::optional<Member> handover_target_;
  StepDownProcedure step_down_;
};

}  // namespace parley::raft
