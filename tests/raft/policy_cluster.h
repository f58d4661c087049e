// PolicyCluster runs real cores in a ScriptedCluster, each with its own MembershipPolicy, and carries out the
// policy's decisions as a node would. On every tick the leader proposes an entry. Logs are regularly
// compacted as far as possible. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "raft/policy/membership_policy.h"
#include "raft/random.h"
#include "scripted_cluster.h"

namespace parley::raft::testing {

class PolicyCluster {
 public:
  // Short limits for tests. For comparison, the election timeout is 5 to 10 ticks.
  static constexpr MembershipPolicyLimits kLimits{
      .lives_ticks = 10, .settled_ticks = 5, .gone_ticks = 20, .patience_ticks = 30, .forgiven_ticks = 2'000};

  // Starts a cluster whose voters are the nodes 1 to `voters`.
  explicit PolicyCluster(int voters);

  // Makes the network lossy: each message takes one tick, and some messages are dropped.
  void lose_messages(std::uint64_t seed) { losses_.emplace(seed); }
  void stop_losing_messages() { losses_.reset(); }

  void tick(int times = 1);
  // Ticks until `condition` is true. Returns false if that takes more than 500 ticks.
  [[nodiscard]] bool tick_until(const std::function<bool()>& condition);

  void crash(const std::string& name);
  void restart(const std::string& name);
  [[nodiscard]] bool is_down(const std::string& name) const { return !cluster_.nodes().at(name).core; }
  // Keeps the node from starting elections. It still follows, votes and responds.
  void forbid_campaign(const std::string& name) { run("may-campaign " + name + " allowed=false"); }
  // Starts a node with an empty log. On every tick, the node asks the leader for admission to the cluster.
  // The node stops asking once it has received entries.
  void start_empty(const std::string& name);

  // Ticks until there is a leader that has committed an entry in its term, and to which a quorum has
  // responded within the election timeout. Returns the leader's name.
  [[nodiscard]] std::string leader();
  [[nodiscard]] const Core& core(const std::string& name) const { return *cluster_.nodes().at(name).core; }
  [[nodiscard]] MembershipPolicy& policy_of(const std::string& name) { return policies_.at(name); }
  // Returns the voters, followed by "+" and the learners if there are any, such as "1 2 3 + 4". Returns ""
  // while a change is in progress.
  [[nodiscard]] std::string members();
  // Returns true if a new entry is committed within 500 ticks.
  [[nodiscard]] bool can_commit();

  // Returns true if a majority of the voters would still be running without this node. Returns false while a
  // membership change is in progress.
  [[nodiscard]] bool has_majority_without(const std::string& name);

  // Runs an admin operation on the leader's policy, carries out the resulting decision if any, and returns
  // the result.
  [[nodiscard]] PolicyResult run_operation(
      const std::function<PolicyResult(const MembershipPolicy&, const Core&)>& operation);
  void carry_out(const std::string& leader, const Decision& decision);

  Candidacies candidacies;
  std::map<std::string, PolicyResult> join_results;  // The latest result of each node's request to join.
  int changes = 0;                                   // The number of membership changes carried out.
  int handovers = 0;

 private:
  std::string run(const std::string& line);
  void move_messages();
  void request_join(const std::string& name);

  // One counter counts the ticks of all running nodes. The node whose tick brings it to a multiple of this
  // number compacts its log, so the nodes compact at different times. The number is a prime above any cluster
  // size in the tests, so that every node gets a turn.
  static constexpr int kCompactionTicks = 41;

  ScriptedCluster cluster_;
  int ticks_ = 0;
  std::optional<Random> losses_;
  std::map<std::string, MembershipPolicy> policies_;
};

}  // namespace parley::raft::testing
