// Nemesis injects random faults into a simulated cluster: crashes, power failures, network partitions, disk
// faults, clock drift and membership changes. It undoes most faults after a random time. Each run enables a
// random subset of the kinds of fault. NemesisOptions::max_faults limits the number of faults in a run. For a
// given seed, a lower limit drops the later faults and leaves the earlier faults unchanged, so a failing run
// can be minimized by lowering the limit. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/cluster/simulated_operator.h"
#include "sim/faults/old_copy_restorer.h"
#include "sim/node/simulated_node.h"

namespace parley::sim {

struct NemesisOptions {
  std::uint64_t max_faults = UINT64_MAX;
  bool changes_members = false;
  bool hangs_apply_threads = false;
};

class Nemesis {
 public:
  using Nodes = std::vector<std::unique_ptr<SimulatedNode>>;

  Nemesis(SimulatedCluster& cluster, SimulatedOperator& cluster_operator, Rng rng,
          const NemesisOptions& options);

  void start();
  // Stops injecting faults. Most active faults remain until heal_only_majority() or heal_all() ends them.
  void stop() {
    has_stopped_ = true;
    restorer_.stop();
  }
  // Heals just enough nodes to form a majority, and returns those nodes. Every other node is cut off in one
  // or both directions until heal_all(), and may also be killed or frozen.
  [[nodiscard]] std::vector<SimulatedNode*> heal_only_majority();
  void heal_all();
  // Disarms all pending crashes. Call this after heal_all(), so that no node crashes any more.
  void cancel_pending_crashes();

  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] std::uint64_t fault_count() const { return fault_count_; }

  // Returns the names of the faults that are possible in a cluster of this size. The list leaves out the
  // fault that NemesisOptions::hangs_apply_threads enables.
  [[nodiscard]] static std::vector<std::string_view> kinds(std::size_t nodes);

 private:
  // Injects one fault. Returns false if the fault is not possible right now.
  using Injector = bool (Nemesis::*)();
  struct Fault {
    std::string_view name;
    std::size_t min_nodes;  // The smallest cluster in which the fault is possible.
    Injector inject;
    bool changes_members = false;
  };
  // Returns true if `from` may send to `to`. Both are indexes into a shuffled list of the nodes.
  using Allowed = std::function<bool(std::size_t from, std::size_t to)>;
  static const std::vector<Fault>& all_faults();

  void inject_random_fault();
  // Runs `undo` after a random fault duration, unless stop() has been called by then.
  void after_fault_duration(Scheduler::Action undo);
  [[nodiscard]] Duration random_duration() { return rng_.between(Duration(5'000), max_duration_); }

  bool kill() { return crash_and_restart(random_node(), CrashKind::killed); }
  bool kill_leader() { return crash_and_restart(leader(), CrashKind::killed); }
  bool kill_new_leaders();
  bool fail_power() { return crash_and_restart(random_node(), CrashKind::power_failed); }
  bool fail_power_of_leader() { return crash_and_restart(leader(), CrashKind::power_failed); }
  bool fail_all_power();
  bool fail_power_with_others_unreachable();
  bool crash_during_restart();
  bool crash_during_disk_work();
  bool crash_during_snapshot();
  bool request_stop();
  bool wipe();
  bool restore_old_copy() { return restorer_.begin(*random_node()); }
  bool add_node() { return operator_.add_node(); }
  bool remove_node() { return operator_.remove_node(); }
  bool transfer_leadership() { return operator_.transfer_leadership(); }
  bool freeze() { return freeze_node(random_node()); }
  bool freeze_leader() { return freeze_node(leader()); }

  bool isolate_one();
  bool partition_one_way();
  bool isolate_leader_in_minority();
  bool partition_in_two();
  bool partition_with_bridge();
  bool partition_with_two_leaves();
  bool slow_links() { return degrade_links(0); }
  bool lossy_links() { return degrade_links(rng_.between(5, 50)); }
  bool limit_send_queues();
  bool reset_connections();
  bool duplicate_messages();

  bool stall_disk();
  bool stall_disk_for_long();
  bool hang_apply_thread();
  bool fill_state_disk();
  bool fail_state_sync();
  bool clock_fast() { return change_speed(rng_.between(105, 200)); }
  bool clock_slow() { return change_speed(rng_.between(40, 95)); }
  bool move_wall_clock();

  bool crash_and_restart(SimulatedNode* node, CrashKind kind);
  bool arm_crash(SimulatedNode& node, DiskWork work);
  // Waits for a leader whose term is higher than `term`, and kills that leader shortly after its election.
  // Does the same with the following leaders, up to `times` leaders in all. Gives up at the time `until`.
  void kill_next_leaders(std::uint64_t times, std::uint64_t term, Time until);
  void restart_later(SimulatedNode& node);
  bool freeze_node(SimulatedNode* node);
  bool degrade_links(std::uint64_t loss_percent);
  bool change_speed(std::uint64_t percent);
  // Ends all earlier network faults, and shuffles the nodes, with `first` at the front if it is given. Then
  // calls `allowed` for each link, with the indexes that its two nodes have in the shuffled list, and cuts
  // the link if the result is false.
  void partition(const Allowed& allowed, const SimulatedNode* first = nullptr);
  void heal(SimulatedNode& node);
  [[nodiscard]] SimulatedNode* random_node() { return nodes_[rng_.below(nodes_.size())].get(); }
  [[nodiscard]] SimulatedNode* leader() const;
  [[nodiscard]] SimulatedNode& leader_or_any();

  NodeContext& context_;
  const Nodes& nodes_;
  SimulatedOperator& operator_;
  Rng rng_;
  OldCopyRestorer restorer_;
  const std::uint64_t max_faults_;
  const Duration pause_max_;     // The longest pause between two attempts to inject a fault.
  const Duration max_duration_;  // The upper bound of random_duration().
  std::vector<Fault> enabled_faults_;
  Counts counts_;
  std::uint64_t fault_count_ = 0;
  // The number of the newest network fault. When a network fault's time is up, the network is healed only if
  // no newer network fault has begun, because healing would cut the newer fault short.
  std::uint64_t network_fault_count_ = 0;
  bool has_stopped_ = false;
};

}  // namespace parley::sim
