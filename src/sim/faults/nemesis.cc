#include "sim/faults/nemesis.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::sim {
namespace {

constexpr Duration kSlowestLink{150'000};
constexpr Duration kLongStallMin{1'000'000};
constexpr Duration kLongStallMax{5'000'000};
constexpr Duration kStopGracePeriod{500'000};
constexpr Duration kLeaderPollInterval{1'000};
constexpr Duration kMaxNewLeaderAge{8'000};
constexpr Duration kForever{600'000'000};

}  // namespace

const std::vector<Nemesis::Fault>& Nemesis::all_faults() {
  using N = Nemesis;
  static const std::vector<Fault> faults = {
      {"killed", 1, &N::kill},
      {"killed_leader", 1, &N::kill_leader},
      {"killed_newly_elected_leaders", 1, &N::kill_new_leaders},
      {"killed_in_restart", 1, &N::crash_during_restart},
      {"crash_planned_during_disk_work", 1, &N::crash_during_disk_work},
      {"crash_planned_during_snapshot", 2, &N::crash_during_snapshot},
      {"asked_to_stop", 1, &N::request_stop},
      {"power_failed", 1, &N::fail_power},
      {"power_failed_leader", 1, &N::fail_power_of_leader},
      {"power_failed_everywhere", 1, &N::fail_all_power},
      {"power_failed_with_others_unreachable", 3, &N::fail_power_with_others_unreachable},
      {"wiped", 3, &N::wipe},
      {"old_copy_put_back", 3, &N::restore_old_copy},
      {"frozen", 1, &N::freeze},
      {"frozen_leader", 1, &N::freeze_leader},
      {"cut_off", 2, &N::isolate_one},
      {"cut_one_way", 2, &N::partition_one_way},
      {"cut_off_leader_with_few", 3, &N::isolate_leader_in_minority},
      {"cut_in_two", 2, &N::partition_in_two},
      {"cut_but_for_a_bridge", 3, &N::partition_with_bridge},
      {"cut_but_for_two_leaves", 4, &N::partition_with_two_leaves},
      {"links_slow", 2, &N::slow_links},
      {"links_lossy", 2, &N::lossy_links},
      {"links_full", 2, &N::limit_send_queues},
      {"connections_reset", 2, &N::reset_connections},
      {"messages_doubled", 2, &N::duplicate_messages},
      {"disk_stalled", 1, &N::stall_disk},
      {"disk_stalled_for_long", 1, &N::stall_disk_for_long},
      {"state_disk_full", 1, &N::fill_state_disk},
      {"state_sync_failed", 1, &N::fail_state_sync},
      {"clock_fast", 1, &N::clock_fast},
      {"clock_slow", 1, &N::clock_slow},
      {"wall_clock_moved", 1, &N::move_wall_clock},
      {"node_added", 2, &N::add_node, true},
      {"node_removed", 3, &N::remove_node, true},
      {"leadership_transferred", 2, &N::transfer_leadership, true},
  };
  return faults;
}

std::vector<std::string_view> Nemesis::kinds(std::size_t nodes) {
  std::vector<std::string_view> names;
  for (const Fault& fault : all_faults()) {
    if (fault.min_nodes <= nodes) {
      names.push_back(fault.name);
    }
  }
  return names;
}

Nemesis::Nemesis(SimulatedCluster& cluster, SimulatedOperator& cluster_operator, Rng rng,
                 const NemesisOptions& options)
    : context_(cluster.context),
      nodes_(cluster.nodes),
      operator_(cluster_operator),
      rng_(rng),
      restorer_(cluster, cluster_operator, Rng(rng_.next())),
      max_faults_(options.max_faults),
      pause_max_(rng_.between(Duration(50'000), Duration(400'000))),
      max_duration_(rng_.coin() ? Duration(300'000) : Duration(2'500'000)) {
  for (const Fault& fault : all_faults()) {
    if (fault.min_nodes <= nodes_.size() && rng_.coin() &&
        (options.changes_members || !fault.changes_members)) {
      enabled_faults_.push_back(fault);
    }
  }
  // This fault is not in all_faults(), because one more coin toss above would change the runs of the
  // frozen seeds (see kLastFrozenSeed).
  if (options.hangs_apply_threads) {
    enabled_faults_.push_back({"apply_thread_hung", 1, &Nemesis::hang_apply_thread});
  }
}

void Nemesis::start() {
  context_.scheduler.after(rng_.between(Duration(0), pause_max_), [this] {
    if (!has_stopped_ && fault_count_ < max_faults_ && !enabled_faults_.empty()) {
      inject_random_fault();
      start();
    }
  });
}

void Nemesis::inject_random_fault() {
  if (restorer_.needs_quiet_period()) {
    return;
  }
  const Fault& fault = rng_.pick(enabled_faults_);
  context_.trace.record("-- {}", fault.name);
  if ((this->*fault.inject)()) {
    ++fault_count_;
    ++counts_[std::string(fault.name)];
  }
}

void Nemesis::after_fault_duration(Scheduler::Action undo) {
  context_.scheduler.after(random_duration(), [this, undo = std::move(undo)]() mutable {
    if (!has_stopped_) {
      undo();
    }
  });
}

SimulatedNode* Nemesis::leader() const {
  SimulatedNode* found = nullptr;
  for (const auto& node : nodes_) {
    if (node->is_running() && node->status().is_leader &&
        (found == nullptr || node->status().term > found->status().term)) {
      found = node.get();
    }
  }
  return found;
}

SimulatedNode& Nemesis::leader_or_any() {
  SimulatedNode* const at = rng_.coin() ? leader() : nullptr;
  return at != nullptr ? *at : *random_node();
}

// ---- Process faults ----

bool Nemesis::crash_and_restart(SimulatedNode* node, CrashKind kind) {
  if (node == nullptr || !node->is_running()) {
    return false;
  }
  context_.trace.record_for(node->id(), "{}", kind == CrashKind::killed ? "is killed" : "loses power");
  node->crash(kind);
  restart_later(*node);
  return true;
}

void Nemesis::restart_later(SimulatedNode& node) {
  after_fault_duration([&node] {
    if (!node.is_running()) {
      node.start();
    }
  });
}

// Kills up to five successive leaders, each shortly after its election. A short-lived leader can leave
// entries on only some of the nodes, which a later leader must keep or overwrite (Raft thesis, figure 3.7).
bool Nemesis::kill_new_leaders() {
  const SimulatedNode* const old = leader();
  kill_next_leaders(rng_.between(2, 5), old == nullptr ? 0 : old->status().term,
                    context_.scheduler.now() + max_duration_);
  return true;
}

void Nemesis::kill_next_leaders(std::uint64_t times, std::uint64_t term, Time until) {
  context_.scheduler.after(kLeaderPollInterval, [this, times, term, until] {
    SimulatedNode* const found = leader();
    if (has_stopped_ || times == 0 || context_.scheduler.now() > until) {
      return;
    }
    if (found == nullptr || found->status().term <= term) {
      kill_next_leaders(times, term, until);
      return;
    }
    context_.scheduler.after(rng_.between(Duration(0), kMaxNewLeaderAge), [this, found] {
      if (!has_stopped_ && !restorer_.needs_quiet_period()) {
        crash_and_restart(found, CrashKind::killed);
      }
    });
    kill_next_leaders(times - 1, found->status().term, until);
  });
}

bool Nemesis::fail_all_power() {
  for (const auto& node : nodes_) {
    crash_and_restart(node.get(), CrashKind::power_failed);
  }
  return true;
}

// Cuts one node's power and makes some other nodes unreachable. This tests that the node synced its votes and
// log entries before it reported them to other nodes. If the power failure erased a vote or an entry, the
// only other nodes that know of it may be unreachable. The remaining nodes could then elect a second leader
// for the same term, or a leader that lacks a committed entry.
bool Nemesis::fail_power_with_others_unreachable() {
  SimulatedNode* const victim = &leader_or_any();
  if (!crash_and_restart(victim, CrashKind::power_failed)) {
    return false;
  }
  for (std::size_t absent = 0; absent < nodes_.size() / 2; ++absent) {
    SimulatedNode* const other = random_node();
    if (other == victim) {
      continue;
    }
    if (rng_.coin()) {
      freeze_node(other);
    } else {
      partition([](std::size_t from, std::size_t to) { return from != 0 && to != 0; }, other);
    }
  }
  return true;
}

bool Nemesis::crash_during_restart() {
  SimulatedNode* const node = random_node();
  if (node->is_running()) {
    node->crash(CrashKind::killed);
  }
  context_.trace.record_for(node->id(), "is killed, and will be killed again during start-up");
  after_fault_duration([this, node] {
    if (!node->is_running()) {
      node->crash_during_start(rng_.coin() ? CrashKind::killed : CrashKind::power_failed);
      context_.trace.record_for(node->id(), "crashed during start-up");
    }
    restart_later(*node);
  });
  return true;
}

bool Nemesis::arm_crash(SimulatedNode& node, DiskWork work) {
  if (!node.is_running()) {
    return false;
  }
  node.crash_during(work, rng_.coin() ? CrashKind::killed : CrashKind::power_failed);
  restorer_.expect_crash(context_.scheduler.now() + max_duration_);
  context_.scheduler.after(max_duration_, [this, &node] {
    if (!has_stopped_) {
      node.cancel_pending_crash();
    }
  });
  return true;
}

bool Nemesis::crash_during_disk_work() {
  static const std::vector works = {DiskWork::writes_log, DiskWork::compacts_log, DiskWork::commits_state};
  SimulatedNode& target = leader_or_any();
  return arm_crash(target, rng_.pick(works));
}

// Makes a node crash while it works on a snapshot file (as the sender or the receiver) or installs a
// snapshot. The crash is armed on all nodes, because any of them may take part in the next transfer.
bool Nemesis::crash_during_snapshot() {
  const DiskWork work = rng_.coin() ? DiskWork::receives_snapshot : DiskWork::installs_snapshot;
  for (const auto& node : nodes_) {
    arm_crash(*node, work);
  }
  return true;
}

bool Nemesis::request_stop() {
  SimulatedNode& node = leader_or_any();
  if (!node.is_running()) {
    return false;
  }
  context_.trace.record_for(node.id(), "is shut down gracefully");
  node.prepare_stop();
  restorer_.expect_crash(context_.scheduler.now() + kStopGracePeriod);
  // A graceful shutdown cannot be cancelled, so the process must end even if the nemesis has stopped by then.
  context_.scheduler.after(rng_.between(Duration(0), kStopGracePeriod), [this, &node] {
    if (node.is_running()) {
      node.crash(CrashKind::killed);
    }
    if (has_stopped_) {
      node.start();
    } else {
      restart_later(node);
    }
  });
  return true;
}

bool Nemesis::wipe() {
  std::vector<SimulatedNode*> candidates;
  for (const auto& node : nodes_) {
    if (operator_.may_wipe(*node)) {
      candidates.push_back(node.get());
    }
  }
  if (candidates.empty()) {
    return false;
  }
  SimulatedNode& node = *rng_.pick(candidates);
  operator_.replace_disk(node);
  restart_later(node);
  return true;
}

bool Nemesis::freeze_node(SimulatedNode* node) {
  if (node == nullptr || !node->is_running()) {
    return false;
  }
  const Duration time = random_duration();
  context_.trace.record_for(node->id(), "is frozen for {} ms", time.count() / 1'000);
  node->freeze(time);
  return true;
}

// ---- Network faults ----

void Nemesis::partition(const Allowed& allowed, const SimulatedNode* first) {
  std::vector<const SimulatedNode*> order;
  for (const auto& node : nodes_) {
    order.push_back(node.get());
  }
  rng_.shuffle(order);
  if (first != nullptr) {
    std::swap(order.front(), *std::ranges::find(order, first));
  }
  context_.network.heal_all();
  for (std::size_t from = 0; from < order.size(); ++from) {
    for (std::size_t to = 0; to < order.size(); ++to) {
      if (from != to && !allowed(from, to)) {
        context_.network.cut(order[from]->id(), order[to]->id());
        context_.trace.record_for(order[from]->id(), "cannot send to node {}", order[to]->id().value());
      }
    }
  }
  after_fault_duration([this, number = ++network_fault_count_] {
    if (number == network_fault_count_) {
      context_.trace.record("all links are restored");
      context_.network.heal_all();
    }
  });
}

bool Nemesis::isolate_one() {
  partition([](std::size_t from, std::size_t to) { return from != 0 && to != 0; }, &leader_or_any());
  return true;
}

bool Nemesis::partition_one_way() {
  const bool is_outbound = rng_.coin();
  const std::size_t size = rng_.between(1, nodes_.size() - 1);
  partition(
      [is_outbound, size](std::size_t from, std::size_t to) {
        const bool crosses = (from < size) != (to < size);
        return !crosses || (from < size) == is_outbound;
      },
      &leader_or_any());
  return true;
}

bool Nemesis::isolate_leader_in_minority() {
  const SimulatedNode* const old = leader();
  if (old == nullptr) {
    return false;
  }
  const std::size_t minority_size = rng_.between(1, (nodes_.size() - 1) / 2);
  partition([minority_size](std::size_t from,
                            std::size_t to) { return (from < minority_size) == (to < minority_size); },
            old);
  return true;
}

bool Nemesis::partition_in_two() {
  const std::size_t size = rng_.between(1, nodes_.size() - 1);
  partition([size](std::size_t from, std::size_t to) { return (from < size) == (to < size); });
  return true;
}

// Splits the cluster into two halves that are connected only through one node, which is number 0 in
// partition()'s random order.
bool Nemesis::partition_with_bridge() {
  const std::size_t half = nodes_.size() / 2;
  partition([half](std::size_t from, std::size_t to) {
    return from == 0 || to == 0 || (from <= half) == (to <= half);
  });
  return true;
}

// The nodes are numbered in a random order. Node 0 can reach only node 2, and node 1 can reach only node 3.
// All other nodes are fully connected.
bool Nemesis::partition_with_two_leaves() {
  partition([](std::size_t from, std::size_t to) {
    const auto [low, high] = std::minmax(from, to);
    return low >= 2 || high == low + 2;
  });
  return true;
}

bool Nemesis::degrade_links(std::uint64_t loss_percent) {
  const SimulatedNode& node = leader_or_any();
  const Duration delay_max = rng_.between(Duration(1'000), kSlowestLink);
  const bool affects_all = rng_.coin();
  const base::NodeId one = random_node()->id();
  for (const auto& other : nodes_) {
    if (other->id() != node.id() && (affects_all || other->id() == one)) {
      context_.network.degrade(node.id(), other->id(), delay_max, loss_percent);
      context_.network.degrade(other->id(), node.id(), delay_max, loss_percent);
    }
  }
  context_.trace.record_for(node.id(), "has links with up to {} ms of extra delay and {}% loss",
                            delay_max.count() / 1'000, loss_percent);
  after_fault_duration([this, number = ++network_fault_count_] {
    if (number == network_fault_count_) {
      context_.network.heal_all();
    }
  });
  return true;
}

// Shrinks the send queues of some of a node's links, so that each accepts at most two messages per flush.
bool Nemesis::limit_send_queues() {
  const SimulatedNode& node = leader_or_any();
  const std::size_t max_unsent = rng_.between(0, 2);
  for (const auto& other : nodes_) {
    if (other->id() != node.id() && rng_.chance(70)) {
      context_.network.limit_send_queue(node.id(), other->id(), max_unsent);
    }
  }
  context_.trace.record_for(node.id(), "has links that queue at most {} messages", max_unsent);
  after_fault_duration([this, number = ++network_fault_count_] {
    if (number == network_fault_count_) {
      context_.network.heal_all();
    }
  });
  return true;
}

bool Nemesis::reset_connections() {
  const SimulatedNode& node = leader_or_any();
  const SimulatedNode* const other = random_node();
  if (other == &node) {
    return false;
  }
  context_.trace.record_for(node.id(), "loses its connections to node {}", other->id().value());
  context_.network.reset(node.id(), other->id());
  return true;
}

// Makes one node's links duplicate and reorder messages, which a real connection never does. The Raft core
// and snapshot transfers must tolerate both anyway, because another transport might do so.
bool Nemesis::duplicate_messages() {
  const SimulatedNode& node = leader_or_any();
  const std::uint64_t percent = rng_.between(5, 50);
  for (const auto& other : nodes_) {
    if (other->id() != node.id()) {
      context_.network.delay_and_duplicate(node.id(), other->id(), percent);
      context_.network.delay_and_duplicate(other->id(), node.id(), percent);
    }
  }
  context_.trace.record_for(node.id(), "has links that delay or duplicate {}% of Raft and snapshot messages",
                            percent);
  after_fault_duration([this, number = ++network_fault_count_] {
    if (number == network_fault_count_) {
      context_.network.heal_all();
    }
  });
  return true;
}

// ---- Disk and clock faults ----

bool Nemesis::stall_disk() {
  leader_or_any().stall_disk(random_duration());
  return true;
}

bool Nemesis::stall_disk_for_long() {
  leader_or_any().stall_disk(rng_.between(kLongStallMin, kLongStallMax));
  return true;
}

bool Nemesis::hang_apply_thread() {
  SimulatedNode& node = leader_or_any();
  const Duration time = rng_.between(kLongStallMin, kLongStallMax);
  context_.trace.record_for(node.id(), "has an apply thread that hangs for {} ms", time.count() / 1'000);
  node.hang_apply_thread(time);
  return true;
}

bool Nemesis::fill_state_disk() {
  SimulatedNode& node = leader_or_any();
  context_.trace.record_for(node.id(), "has no free space for its state");
  node.fill_state_disk(true);
  after_fault_duration([this, &node] {
    context_.trace.record_for(node.id(), "has free space again");
    node.fill_state_disk(false);
  });
  return true;
}

// Makes a node's next sync of its state file fail, and later cuts the node's power. The power failure can
// lose the data of the failed sync, unless the node has written the data again by then.
bool Nemesis::fail_state_sync() {
  SimulatedNode& node = leader_or_any();
  context_.trace.record_for(node.id(), "will fail the next sync of its state");
  node.fail_state_sync();
  after_fault_duration([this, &node] { crash_and_restart(&node, CrashKind::power_failed); });
  return true;
}

bool Nemesis::change_speed(std::uint64_t percent) {
  SimulatedNode* const node = random_node();
  context_.trace.record_for(node->id(), "has a clock that runs at {}% speed", percent);
  node->set_speed(static_cast<std::int64_t>(percent));
  after_fault_duration([node] { node->set_speed(100); });
  return true;
}

bool Nemesis::move_wall_clock() {
  random_node()->move_wall_clock(std::chrono::milliseconds(rng_.below(20'000)) - std::chrono::seconds(10));
  return true;
}

// ---- Healing ----

void Nemesis::heal(SimulatedNode& node) {
  node.stall_disk(Duration(0));
  node.hang_apply_thread(Duration(0));
  node.fill_state_disk(false);
  node.set_speed(100);
  node.thaw();
  if (!node.is_running()) {
    node.start();
  }
}

// Heals the network and every node, but leaves wall clocks as they are. Crashes that are still waiting for
// their trigger (SimulatedNode::crash_during()) stay armed. Disarming them would make crashes during a
// snapshot rare, because most snapshots are transferred after healing. Each armed crash happens once, and the
// node restarts soon.
void Nemesis::heal_all() {
  context_.trace.record("== all faults are healed");
  context_.network.heal_all();
  for (const auto& node : nodes_) {
    heal(*node);
  }
}

void Nemesis::cancel_pending_crashes() {
  for (const auto& node : nodes_) {
    node->cancel_pending_crash();
  }
}

std::vector<SimulatedNode*> Nemesis::heal_only_majority() {
  std::vector<SimulatedNode*> healthy = operator_.draw_majority();
  context_.trace.record("== {} of {} nodes are healed", healthy.size(), nodes_.size());
  for (const SimulatedNode* const node : healthy) {
    context_.trace.record_for(node->id(), "is healed");
  }
  context_.network.heal_all();
  for (SimulatedNode* const node : healthy) {
    heal(*node);
  }
  for (const auto& node : nodes_) {
    if (std::ranges::find(healthy, node.get()) != healthy.end()) {
      continue;
    }
    const std::uint64_t kind = rng_.below(5);
    if (kind == 0) {
      node->crash(CrashKind::killed);
    } else if (kind == 1) {
      node->freeze(kForever);
    }
    for (const auto& other : nodes_) {
      if (other != node && kind != 2) {
        context_.network.cut(node->id(), other->id());
      }
      if (other != node && kind != 3) {
        context_.network.cut(other->id(), node->id());
      }
    }
  }
  return healthy;
}

}  // namespace parley::sim
