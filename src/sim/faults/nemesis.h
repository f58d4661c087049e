// Nemesis injects random faults into a simulated cluster: crashes, power failures, network partitions, disk
// faults, clock drift and membership changes. It undoes most faults after a random time. Each run enables a
// random subset of the kinds of fault. The first k faults of a seed do not depend on `max_faults`, so a
// failure can be minimized by lowering that limit. Not thread-safe.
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
  std::uint64_t most_deeds = UINT64_MAX;
  bool changes_members = false;
};

class ShippedNemesis {
 public:
  using Nodes = std::vector<std::unique_ptr<ShippedNode>>;

  ShippedNemesis(ShippedCluster& cluster, Operator& the_operator, Rng rng, const NemesisOptions& options);

  void start();
  // Stops injecting faults. The faults that are active are no longer undone automatically.
  void stop() {
    has_stopped_ = true;
    old_copies_.stop();
  }
  // Heals just enough nodes to form a majority, and returns those. All other nodes are killed, frozen or
  // partitioned, and stay so until heal_all().
  [[nodiscard]] std::vector<ShippedNode*> spare_majority();
  void heal_all();
  // Disarms all pending crashes. Call this after heal_all(), so that no node crashes any more.
  void let_live();

  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] std::uint64_t deeds() const { return deeds_; }

  // Returns the names of the faults that are possible in a cluster of this size.
  [[nodiscard]] static std::vector<std::string_view> kinds(std::size_t nodes);

 private:
  // Injects one fault. Returns false if the fault is not possible right now.
  using Act = bool (ShippedNemesis::*)();
  struct Deed {
    std::string_view name;
    std::size_t nodes;  // The smallest cluster in which the fault is possible.
    Act act;
    bool changes_members = false;
  };
  // Returns true if `from` may send to `to`. Both are indexes into a shuffled list of the nodes.
  using Allowed = std::function<bool(std::size_t from, std::size_t to)>;
  static const std::vector<Deed>& all_deeds();

  void act();
  // Runs `undo` after a random fault duration, unless stop() has been called by then.
  void later(Scheduler::Action undo);
  [[nodiscard]] Duration span() { return rng_.between(Duration(5'000), longest_); }

  bool kill() { return end(any(), Death::killed); }
  bool kill_leader() { return end(leader(), Death::killed); }
  bool kill_young_leaders();
  bool fail_power() { return end(any(), Death::power_failed); }
  bool fail_power_of_leader() { return end(leader(), Death::power_failed); }
  bool fail_all_power();
  bool fail_power_among_the_absent();
  bool die_in_restart();
  bool die_at_work();
  bool die_in_snapshot();
  bool ask_to_stop();
  bool wipe();
  bool put_old_copy_back() { return old_copies_.begin(*any()); }
  bool add_node() { return operator_.add_node(); }
  bool remove_node() { return operator_.remove_node(); }
  bool transfer_leadership() { return operator_.transfer_leadership(); }
  bool freeze() { return hang(any()); }
  bool freeze_leader() { return hang(leader()); }

  bool cut_off_one();
  bool cut_one_way();
  bool cut_off_leader_with_few();
  bool cut_in_two();
  bool leave_a_bridge();
  bool leave_two_leaves();
  bool slow_links() { return spoil(0); }
  bool lossy_links() { return spoil(rng_.between(5, 50)); }
  bool narrow_links();
  bool reset_connections();
  bool double_messages();

  bool stall_disk();
  bool stall_disk_for_long();
  bool fill_state_disk();
  bool fail_state_sync();
  bool clock_fast() { return change_speed(rng_.between(105, 200)); }
  bool clock_slow() { return change_speed(rng_.between(40, 95)); }
  bool move_wall_clock();

  bool end(ShippedNode* node, Death how);
  bool doom(ShippedNode& node, DiskWork work);
  // Kills each of the next `times` leaders with a term after `term`, shortly after its election. Gives up at
  // `until`.
  void hunt(std::uint64_t times, std::uint64_t term, Time until);
  void restart_later(ShippedNode& node);
  bool hang(ShippedNode* node);
  bool spoil(std::uint64_t loss_percent);
  bool change_speed(std::uint64_t percent);
  // Shuffles the nodes and cuts every link that `allowed` rejects. If `first` is given, that node gets index
  // 0.
  void cut_unless(const Allowed& allowed, const ShippedNode* first = nullptr);
  void heal(ShippedNode& node);
  [[nodiscard]] ShippedNode* any() { return nodes_[rng_.below(nodes_.size())].get(); }
  [[nodiscard]] ShippedNode* leader() const;
  [[nodiscard]] ShippedNode& leader_or_any();

  ShippedWorld& world_;
  const Nodes& nodes_;
  Operator& operator_;
  Rng rng_;
  OldCopies old_copies_;
  const std::uint64_t most_deeds_;
  const Duration pause_max_;  // The longest pause between two faults.
  const Duration longest_;    // The longest duration of a fault.
  std::vector<Deed> deeds_of_run_;
  Counts counts_;
  std::uint64_t deeds_ = 0;
  std::uint64_t cuts_ = 0;  // Only the newest network fault heals the network when it ends.
  bool has_stopped_ = false;
};

}  // namespace parley::sim
